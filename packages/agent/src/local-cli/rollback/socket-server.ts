import { chmod, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { toJson } from '@bufbuild/protobuf';
import { CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { describeError } from '../../errors/agent-error.ts';
import type { LocalRollback } from './local-rollback.ts';
import { LOCAL_SOCKET, type SocketAnswer, type SocketRequest } from './socket-messages.ts';

/** Serves local CLI requests on a socket in the state_dir, which only the agent's user can open. */
export class SocketServer {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server) {
    this.#server = server;
  }

  /**
   * The caller must hold the agent's lock. If listening fails the agent still works, but must be stopped for a manual
   * rollback.
   */
  static async open(stateDir: string, hand: LocalRollback, log: Logger): Promise<SocketServer> {
    const path = join(stateDir, LOCAL_SOCKET);
    const opened: SocketServer = new SocketServer(createServer((socket) => opened.#take(socket, hand, log)));
    try {
      await rm(path, { force: true }); // left by a killed agent; the lock rules out another listener
      await listen(opened.#server, path);
      await chmod(path, 0o600);
    } catch (error) {
      log.warn({ err: error, path }, 'could not open the local socket; stop the agent before a manual rollback');
    }
    return opened;
  }

  /** Requests in progress continue until they finish or the process exits. */
  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #take(socket: Socket, hand: LocalRollback, log: Logger): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', (error) => log.debug({ err: error }, 'a local CLI client disconnected'));
    const say = (answer: SocketAnswer) => {
      if (!socket.destroyed) socket.write(`${JSON.stringify(answer)}\n`);
    };
    createInterface({ input: socket }).on('line', (line) => {
      answer(line, hand, say).catch((error: unknown) => {
        log.warn({ err: error }, 'a local CLI request was refused');
        say({ error: describeError(error) });
      });
    });
  }
}

async function answer(line: string, hand: LocalRollback, say: (answer: SocketAnswer) => void): Promise<void> {
  const request = JSON.parse(line) as SocketRequest;
  switch (request.do) {
    case 'preview':
      return say({ preview: await hand.preview(request.binaryName, request.attemptId) });
    case 'roll_back': {
      const result = await hand.rollBack(request.binaryName, request.agreed, (progress) => say({ progress }));
      return say({ result: toJson(CommandResultSchema, result) });
    }
  }
}

function listen(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(path, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
