import { pino } from 'pino';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { faultPointFromEnvironment } from '../../host/fault-point.ts';
import { isAgentRunning, lockAgent } from '../../state/agent-lock.ts';
import { AttemptStore } from '../../upgrade/record/attempt-store.ts';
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
  if (await isAgentRunning(config.state_dir)) {
    const client = new SocketClient(config.state_dir);
    return {
      by: 'agent',
      preview: (...asked) => client.preview(...asked),
      rollBack: (...agreed) => client.rollBack(...agreed),
    };
  }
  const { hand, prepare } = await rollbackInThisProcess(config);
  return {
    by: 'command',
    preview: (...asked) => hand.preview(...asked),
    rollBack: async (...agreed) => {
      const lock = await lockAgent(config.state_dir);
      if (lock === null) {
        throw new AgentError(
          'changed_meanwhile',
          'the agent has just started: run the rollback again, and the agent will perform it',
        );
      }
      try {
        await prepare();
        return await hand.rollBack(...agreed);
      } finally {
        lock.close();
      }
    },
  };
}

async function rollbackInThisProcess(
  config: AgentConfig,
): Promise<{ hand: LocalRollback; prepare: () => Promise<void> }> {
  const shared = sharedByAdapters();
  const components = config.components.map((component) => ({
    binaryName: component.binary_name,
    dataDir: component.data_dir,
    runtime: adapterFor(config, component, shared),
  }));
  const log = pino({ level: process.env.HOODCLOUD_LOG_LEVEL ?? 'warn' }, pino.destination(2));
  const store = await AttemptStore.open(config.state_dir, (path, error) =>
    log.error({ err: error, path }, 'could not read an attempt record; it was quarantined'),
  );
  const environment = { store, log, faultPoint: faultPointFromEnvironment(process.env), now: Date.now };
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
