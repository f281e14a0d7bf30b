import type { RolloutFacts } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';

/**
 * Whether the rollout's decisions stay the same without these two kinds of rows, which are most of a large one:
 *
 * - Untouched pending rows after the front, which is the first batch that has a pending row.
 * - While any row is unfinished: succeeded rows from batch 1 to the front that started more than `PACE_MS` ago, and
 *   before the latest start in those batches. The snapshot has their number as `succeededNotLoaded`.
 *
 * Staging, a rollback and the summary of a finished rollout read every row.
 */
export function decidesByBatch({ strategy, stage, activation = 'rollout', direction, status }: RolloutFacts): boolean {
  if (STRATEGIES[strategy].inOneBatch || stage || activation !== 'rollout') return false;
  return direction === 'upgrade' && (status === 'running' || status === 'paused');
}
