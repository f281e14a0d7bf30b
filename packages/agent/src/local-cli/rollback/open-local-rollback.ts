import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fromJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { type Logger, pino } from 'pino';
import { checkpointsFor, componentFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { faultPointFromEnvironment } from '../../host/fault-point.ts';
import { standInForAgent } from '../../readiness/drain-from-command.ts';
import { ownComponent } from '../../self-upgrade/own-component.ts';
import { isAgentRunning, lockAgent } from '../../state/agent-lock.ts';
import type { Rotation } from '../../upgrade/attempt/draining.ts';
import { AttemptStore, logQuarantine } from '../../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { type AgreedRollback, LocalRollback, type OnRollbackProgress } from './local-rollback.ts';
import type { RollbackPreview } from './rollback-preview.ts';
import { LOCAL_SOCKET, type SocketAnswer, type SocketRequest } from './socket-server.ts';

/** Sends local CLI requests to the running agent over its socket. */
class SocketClient {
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

/** Performs local CLI requests, in the agent or in this process. */
export interface OpenedRollback extends Pick<LocalRollback, 'preview' | 'rollBack'> {
  readonly by: 'agent' | 'command';
}

/**
 * Uses the running agent if there is one. Otherwise this process does the work and holds the agent's lock, so that an
 * agent that starts in the meantime cannot work on the same attempt.
 */
export async function openLocalRollback(config: AgentConfig): Promise<OpenedRollback> {
  if (await isAgentRunning(config.state_dir)) return new SocketClient(config.state_dir);
  const shared = sharedByAdapters(); // so that the rollback does not hash again what its preview has
  return {
    by: 'command',
    // Without the lock nothing may be created or quarantined: an agent may be starting.
    preview: (...asked) => {
      const store = AttemptStore.look(config.state_dir, () => undefined);
      return rollbackInThisProcess(config, shared, store, log()).hand.preview(...asked);
    },
    rollBack: async (binaryName, agreed, onProgress) => {
      const lock = await lockAgent(config.state_dir);
      if (lock === null) {
        throw new AgentError(
          'changed_meanwhile',
          'the agent has just started: run the rollback again, and the agent will perform it',
        );
      }
      const logger = log();
      const isAgent = ownComponent(config)?.binary_name === binaryName;
      const rotation = isAgent ? undefined : await standInForAgent(config, logger);
      try {
        const store = await AttemptStore.open(config.state_dir, logQuarantine(logger));
        const { hand, prepare } = rollbackInThisProcess(config, shared, store, logger, rotation);
        await prepare();
        const result = await hand.rollBack(binaryName, agreed, onProgress);
        const step = { actionIndex: 0, action: 'drain_node', progressPct: 100, phase: 'VERIFYING' } as const;
        await rotation?.returned({ report: (note) => onProgress({ ...step, note }) });
        return result;
      } finally {
        await rotation?.close();
        lock.close();
      }
    },
  };
}

function log(): Logger {
  return pino({ level: process.env.HOODCLOUD_LOG_LEVEL ?? 'warn' }, pino.destination(2));
}

function rollbackInThisProcess(
  config: AgentConfig,
  shared: ReturnType<typeof sharedByAdapters>,
  store: AttemptStore,
  log: Logger,
  rotation?: Rotation,
): { hand: LocalRollback; prepare: () => Promise<void> } {
  const components = config.components.map((component) => ({
    ...componentFor(config, component, shared),
    checkpoints: checkpointsFor(config, component),
  }));
  const environment = { store, log, rotation, faultPoint: faultPointFromEnvironment(process.env), now: Date.now };
  const handler: UpgradeHandler = new UpgradeHandler(environment, components, {
    onProgress: (_, attemptId, progress) => hand.onProgress(attemptId, progress),
    onResult: () => undefined, // stored in the record; the agent reports it at its next start
  });
  const hand: LocalRollback = new LocalRollback({ store, handler, now: Date.now });
  const prepare = async () => {
    for (const { runtime } of components) await runtime.prepare();
  };
  return { hand, prepare };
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
