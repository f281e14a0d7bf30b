import { once } from 'node:events';
import { chmod, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type JsonValue, toJson } from '@bufbuild/protobuf';
import { CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { describeError } from '../../errors/agent-error.ts';
import type { ExecutionProgress } from '../../upgrade/executor/executor.ts';
import type { AgreedRollback, LocalRollback } from './local-rollback.ts';
import type { RollbackPreview } from './rollback-preview.ts';

/** A local CLI request to the running agent: one JSON document per line, over a socket that only root can open. */
export type SocketRequest =
  | { readonly do: 'preview'; readonly binaryName: string; readonly attemptId: string | null }
  | { readonly do: 'roll_back'; readonly binaryName: string; readonly agreed: AgreedRollback };

/** The agent's response. Anything but a progress update ends the request. */
export type SocketAnswer =
  | { readonly preview: RollbackPreview }
  | { readonly progress: ExecutionProgress }
  /** CommandResult as protobuf JSON. */
  | { readonly result: JsonValue }
  | { readonly error: { readonly code: string; readonly message: string } };

export const LOCAL_SOCKET = 'hand.sock';

/**
 * Serves local CLI requests on a socket in the state_dir, which only the agent's user can open. The caller must hold the
 * agent's lock. If listening fails the agent still works, but must be stopped for a manual rollback.
 * @returns closes the socket; requests in progress continue until they finish or the process exits
 */
export async function serveLocalSocket(stateDir: string, hand: LocalRollback, log: Logger): Promise<() => void> {
  const path = join(stateDir, LOCAL_SOCKET);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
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
  });
  try {
    await rm(path, { force: true }); // left by a killed agent; the lock rules out another listener
    await once(server.listen(path), 'listening');
    await chmod(path, 0o600);
  } catch (error) {
    log.warn({ err: error, path }, 'could not open the local socket; stop the agent before a manual rollback');
  }
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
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
