import { type Keep, retentionCutoffs } from '@hoodcloud/domain/policy/retention';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { expireFiles } from '../stored-files/file-needs.ts';
import { type EventConsumers, eventPrunings, readEvents } from './event-pruning.ts';
import { PRUNE_LIMITS, type PruneLimits, pruneInTurn } from './prune.ts';
import { prunings } from './prunings.ts';

/**
 * The only loop that deletes rows by age. A run takes a few seconds and pauses between statements. If more rows are
 * due, the next run starts immediately.
 */
export function retention(
  db: Database,
  keep: Keep,
  consumers: EventConsumers,
  limits: PruneLimits = PRUNE_LIMITS,
): Reconciler {
  return {
    name: 'retention',
    intervalMs: 60_000,
    run: async (now) => {
      const { upTo, oldestUnread } = await readEvents(db, consumers);
      const cutoffs = retentionCutoffs(now, keep, oldestUnread);
      const due = [
        ...prunings(cutoffs),
        ...eventPrunings(cutoffs, upTo),
        { table: 'stored_files', prune: expireFiles },
      ];
      const { pruned, more } = await pruneInTurn(db, due, limits);
      // Rows that expired during this run wait for the next, or a busy fleet's heartbeats would keep the loop running.
      return more ? pruned : 0;
    },
  };
}
