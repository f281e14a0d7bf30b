import type { Database } from '../db/database.ts';
import type { Logger, Reconciler } from '../feature/feature.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { endHandovers } from './end-handovers.ts';
import { prefetchNextBatches } from './prefetch-next-batch.ts';
import { sendStageCommands } from './send-stage-commands.ts';
import { takeStagingResults } from './staging-results.ts';
import { followStoppedNodes } from './stopped-nodes.ts';

/**
 * Stages nodes, unstages them when their rollout no longer needs it, and sends prefetches. All state is in the
 * database, so work interrupted by a crash is finished on the next run. No workflow waits for this loop.
 */
export function stagingLoop(db: Database, sources: TargetSources, log: Logger): Reconciler {
  return {
    name: 'staging',
    intervalMs: 1_000,
    run: async (now) => {
      await takeStagingResults(db);
      await followStoppedNodes(db);
      await sendStageCommands(db, sources, log, now);
      await endHandovers(db, sources);
      await prefetchNextBatches(db, sources, now);
      return 0; // commands that were held back wait for a result, so running again at once would not help
    },
  };
}
