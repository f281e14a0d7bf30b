import { PACE_MS } from '@hoodcloud/domain/rollout/batching/wave';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { ALL_BUT_THE_NODE, factsOfGroups, NODE_IDS } from './load-node-facts.ts';

const HAS_BEGUN = sql`batch_index > 0 and attempt_count > 0`;
/** The first batch with a pending row, or the highest possible one. */
const FRONT = sql<number>`(select coalesce(min(batch_index), 2147483647) from first_pending)`;

/**
 * Loads the rows of a rollout that `decidesByBatch`, without those that it does not need. It must stay one statement: if
 * the bounds were older than the rows, a rollout with batches to go could look finished.
 * @param asked ids of nodes whose rows are loaded in any case
 */
export async function loadCurrentBatch(
  db: Db,
  rolloutId: string,
  asked: readonly string[],
  now: Date,
): Promise<Pick<RolloutSnapshot, 'nodes' | 'succeededNotLoaded'>> {
  const rows = db.selectFrom('rollout_nodes').where('rollout_id', '=', rolloutId);
  const isAhead = sql`status = 'pending' and batch_index > greatest(${FRONT}, 0)
    and attempt_count = 0 and offered_at is null and started_at is null and stage_state is null`;
  const isBehind = sql`status = 'succeeded' and batch_index <= ${FRONT} and ${HAS_BEGUN}
    and requested_attempt <= attempt_count
    and started_at < (select least(last_start, ${new Date(now.getTime() - PACE_MS)}) from reached where is_open)`;
  const groups = await db
    .with('first_pending', () =>
      rows.select('batch_index').where('status', '=', 'pending').orderBy('batch_index').limit(1),
    )
    .with('reached', () =>
      rows
        .select([
          sql`max(started_at) filter (where ${HAS_BEGUN})`.as('last_start'),
          sql`bool_or(status in ('pending', 'in_progress', 'validating'))`.as('is_open'),
          sql`(count(*) filter (where status = 'succeeded'))::int`.as('succeeded'),
        ])
        .where('batch_index', '<=', FRONT),
    )
    .selectFrom('rollout_nodes')
    .select([...ALL_BUT_THE_NODE, NODE_IDS, FRONT.as('front')])
    .select(sql<number>`(select succeeded from reached)`.as('succeeded_to_front'))
    .where('rollout_id', '=', rolloutId)
    .where(sql<boolean>`((${isAhead} or ${isBehind}) is not true or node_id = any(${asked}::uuid[]))`)
    .groupBy(ALL_BUT_THE_NODE)
    .execute();
  const nodes = factsOfGroups(groups);
  const { front = 0, succeeded_to_front: succeeded = 0 } = groups[0] ?? {};
  const loaded = nodes.filter(({ status, batchIndex }) => status === 'succeeded' && batchIndex <= front);
  return { nodes, succeededNotLoaded: succeeded - loaded.length };
}
