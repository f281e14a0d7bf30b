import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import type { RolloutRow } from './rollout-row.ts';

type Counters = Pick<
  RolloutRow,
  'total_nodes' | 'succeeded_nodes' | 'failed_nodes' | 'pending_nodes' | 'skipped_nodes'
>;

/**
 * Recomputes the rollout's counters from its rows and appends an event if they changed. A node that the agent rolled
 * back counts as failed; one that an operator rolled back does not.
 */
export async function recountRollout(db: Db, rollout: RolloutRow): Promise<RolloutRow> {
  const { rows } = await sql<Counters>`
    select count(*)::int as total_nodes,
           (count(*) filter (where status = 'succeeded'))::int as succeeded_nodes,
           (count(*) filter (where status = 'failed' or (status = 'rolled_back' and attempt_direction = 'upgrade')))::int
             as failed_nodes,
           (count(*) filter (where status in ('pending', 'in_progress', 'validating')))::int as pending_nodes,
           (count(*) filter (where status = 'skipped'))::int as skipped_nodes
      from rollout_nodes where rollout_id = ${rollout.id}`.execute(db);
  const counters = rows[0];
  if (!counters || Object.entries(counters).every(([name, count]) => rollout[name as keyof Counters] === count))
    return rollout;
  await db.updateTable('rollouts').set(counters).where('id', '=', rollout.id).execute();
  await appendEvent(db, {
    kind: 'rollout_progress',
    ...rolloutSubject(rollout.id),
    actor: 'system:rollout',
    data: { ...counters },
  });
  return { ...rollout, ...counters };
}
