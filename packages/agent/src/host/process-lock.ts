import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { nullOn } from '../errors/agent-error.ts';

/**
 * Takes an exclusive lock on a name. The lock is an abstract Unix socket, which the kernel releases when the process
 * exits, so there are no stale lock files.
 * @param name usually a directory; different names never collide
 * @returns null when another process holds it
 */
export function lockProcess(name: string): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy()).unref();
  server.on('error', () => undefined); // a failed accept does not affect the lock
  return once(server.listen(addressOf(name)), 'listening').then(() => server, nullOn('EADDRINUSE'));
}

/** Whether a process holds the lock. It does not take the lock, so it cannot block an agent that is starting. */
export async function isProcessLocked(name: string): Promise<boolean> {
  const socket = connect(addressOf(name));
  const connected = await once(socket, 'connect').catch(nullOn('ECONNREFUSED'));
  socket.destroy();
  return connected !== null;
}

function addressOf(name: string): string {
  return `\0hoodcloud-${createHash('sha256').update(name).digest('hex').slice(0, 32)}`;
}
