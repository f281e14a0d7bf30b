import { type Logger, pino } from 'pino';
import { checkpointsFor, componentFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { faultPointFromEnvironment } from '../../host/fault-point.ts';
import { needsDrain, standInForAgent } from '../../readiness/drain-from-command.ts';
import { isAgentRunning, lockAgent } from '../../state/agent-lock.ts';
import type { Rotation } from '../../upgrade/attempt/draining.ts';
import { AttemptStore, logQuarantine } from '../../upgrade/record/attempt-store.ts';
import { UpgradeHandler } from '../../upgrade/upgrade-handler.ts';
import { LocalRollback } from './local-rollback.ts';
import { SocketClient } from './socket-client.ts';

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
  return {
    by: 'command',
    // Without the lock nothing may be created or quarantined: an agent may be starting.
    preview: (...asked) => {
      const store = AttemptStore.look(config.state_dir, () => undefined);
      return rollbackInThisProcess(config, store, log()).hand.preview(...asked);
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
      const rotation = needsDrain(config, binaryName) ? await standInForAgent(config, logger) : undefined;
      try {
        const store = await AttemptStore.open(config.state_dir, logQuarantine(logger));
        const { hand, prepare } = rollbackInThisProcess(config, store, logger, rotation);
        await prepare();
        const result = await hand.rollBack(binaryName, agreed, onProgress);
        const step = { actionIndex: 0, action: 'drain_node', progressPct: 100, phase: 'VERIFYING' } as const;
        await rotation?.waitUntil('back', { report: (note) => onProgress({ ...step, note }) });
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
  store: AttemptStore,
  log: Logger,
  rotation?: Rotation,
): { hand: LocalRollback; prepare: () => Promise<void> } {
  const shared = sharedByAdapters();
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
