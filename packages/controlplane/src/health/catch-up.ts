import { sql } from 'kysely';
import type { Reconciler, Services } from '../feature/feature.ts';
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
        const { rows } = await sql<{ rollout_id: string; active: boolean }>`
          update health_validations v set catch_up_by = null
            from nodes n, rollouts o
           where v.catch_up_by is not null and n.id = v.node_id and o.id = v.rollout_id
             and (n.sync_status = 'synced' or n.state in ('terminated', 'failed')
                  or o.status not in ('running', 'paused'))
          returning v.rollout_id, o.status in ('running', 'paused') as active`.execute(tx);
        for (const id of new Set(rows.filter(({ active }) => active).map(({ rollout_id }) => rollout_id))) {
          await wakeRollout(tx, id);
        }
        return rows.length;
      }),
  };
}
