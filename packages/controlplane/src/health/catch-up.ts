import type { Reconciler, Services } from '../feature/feature.ts';
import { endCatchUps } from '../health-checks/check-results.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';

/** Lets the next batch start once a node that passed while it was still syncing reports that it is synced. */
export function catchUpWatch({ db }: Services): Reconciler {
  return {
    name: 'catch-up',
    intervalMs: 2_000,
    wokenBy: null,
    runs: 'leader',
    run: () =>
      db.transaction().execute(async (tx) => {
        const rows = await endCatchUps(tx);
        for (const id of new Set(rows.filter(({ active }) => active).map(({ rollout_id }) => rollout_id))) {
          await wakeRollout(tx, id);
        }
        return rows.length;
      }),
  };
}
