import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fromJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { AgentError } from '../../errors/agent-error.ts';
import type { AgreedRollback, OnRollbackProgress } from './local-rollback.ts';
import type { RollbackPreview } from './rollback-preview.ts';
import { LOCAL_SOCKET, type SocketAnswer, type SocketRequest } from './socket-server.ts';

/** Sends local CLI requests to the running agent over its socket. */
export class SocketClient {
  readonly by = 'agent';
  readonly #path: string;

  constructor(stateDir: string) {
    this.#path = join(stateDir, LOCAL_SOCKET);
  }

  async preview(binaryName: string, attemptId: string | null): Promise<RollbackPreview> {
    const answer = await this.#ask({ do: 'preview', binaryName, attemptId }, () => undefined);
    if ('preview' in answer) return answer.preview;
    throw unexpected(answer);
  }

  async rollBack(binaryName: string, agreed: AgreedRollback, onProgress: OnRollbackProgress): Promise<CommandResult> {
    const answer = await this.#ask({ do: 'roll_back', binaryName, agreed }, onProgress);
    if ('result' in answer) return fromJson(CommandResultSchema, answer.result);
    throw unexpected(answer);
  }

  /** @throws AgentError the agent's own error, or `agent_silent` | `agent_gone` */
  #ask(request: SocketRequest, onProgress: OnRollbackProgress): Promise<SocketAnswer> {
    return new Promise((resolve, reject) => {
      const socket: Socket = connect(this.#path);
      let connected = false;
      socket.once('connect', () => {
        connected = true;
        socket.write(`${JSON.stringify(request)}\n`);
      });
      socket.once('error', (cause) => {
        const why = `the agent is running but does not respond on ${this.#path}: stop it and run this command again`;
        if (!connected) reject(new AgentError('agent_silent', why, { cause }));
      });
      socket.once('close', () => reject(agentGone()));
      createInterface({ input: socket }).on('line', (line) => {
        const answer = JSON.parse(line) as SocketAnswer;
        if ('progress' in answer) return onProgress(answer.progress);
        if ('error' in answer)
          // The agent is from the same installation, so its error codes are known.
          reject(new AgentError(answer.error.code as AgentErrorCode, answer.error.message));
        else resolve(answer);
        socket.end();
      });
    });
  }
}

function agentGone(): AgentError {
  return new AgentError(
    'agent_gone',
    'the agent exited during the rollback: start it, or run this command again, to finish the rollback',
  );
}

function unexpected(answer: SocketAnswer): AgentError {
  return new AgentError('agent_silent', `unexpected response from the agent: ${Object.keys(answer).join(', ')}`);
}
