import { createHash } from 'node:crypto';
import { connect, createServer, type Server } from 'node:net';

/**
 * Takes an exclusive lock on a name. The lock is an abstract Unix socket, which the kernel releases when the process
 * exits, so there are no stale lock files.
 * @param name usually a directory; different names never collide
 * @returns null when another process holds it
 */
export function lockProcess(name: string): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.unref();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error);
    });
    server.listen(addressOf(name), () => resolve(server));
  });
}

/** Whether a process holds the lock. It does not take the lock, so it cannot block an agent that is starting. */
export function isProcessLocked(name: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(addressOf(name));
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED') resolve(false);
      else reject(error);
    });
  });
}

function addressOf(name: string): string {
  return `\0hoodcloud-${createHash('sha256').update(name).digest('hex').slice(0, 32)}`;
}
