import type { RolloutNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { NODE_FACTS, type NodeFactsRow, nodeFacts } from './rollout-facts.ts';

/** Selects the node rows that a decision needs, in batch order. */
export function selectNodeFacts(db: Db, rolloutId: string) {
  return db
    .selectFrom('rollout_nodes')
    .select(NODE_FACTS)
    .where('rollout_id', '=', rolloutId)
    .orderBy('batch_index')
    .orderBy('node_id');
}

/** Rows that agree in these columns are read as one, with `NODE_IDS`. */
export const ALL_BUT_THE_NODE = NODE_FACTS.filter((column) => column !== 'node_id');
export const NODE_IDS = sql<string>`string_agg(node_id::text, ',')`.as('node_id');
const HAS_TIMES = sql<boolean>`(coalesce(offered_at, started_at, ended_at) is not null)`;

/**
 * What a decision knows of the rows of a rollout, in the order of `selectNodeFacts`. The waiting nodes of a batch differ
 * only in their ids, so they arrive as one row: the driver's time per row is most of the cost.
 */
export async function loadNodeFacts(db: Db, rolloutId: string): Promise<RolloutNodeFacts[]> {
  const rows = db.selectFrom('rollout_nodes').select(ALL_BUT_THE_NODE).where('rollout_id', '=', rolloutId);
  const found = await rows
    .select(sql<string>`node_id::text`.as('node_id'))
    .where(HAS_TIMES)
    .unionAll(
      rows
        .select(NODE_IDS)
        .where(({ not }) => not(HAS_TIMES))
        .groupBy(ALL_BUT_THE_NODE),
    )
    .orderBy('batch_index')
    .execute();
  return factsOfGroups(found);
}

/** One entry for each node of these rows, in the order of `selectNodeFacts`. */
export function factsOfGroups(groups: readonly NodeFactsRow[]): RolloutNodeFacts[] {
  const facts: RolloutNodeFacts[] = [];
  for (const row of groups) {
    const alike = nodeFacts(row);
    for (const nodeId of row.node_id.split(',')) facts.push({ ...alike, nodeId });
  }
  return facts.sort((one, other) => one.batchIndex - other.batchIndex || (one.nodeId < other.nodeId ? -1 : 1));
}

/**
 * The rows that the gates need to start some nodes: their own, one node that has started, and those in flight if
 * `max_in_flight` or a rollback's batch limits them. Without a limit, each of 10,000 starts could otherwise read 10,000 rows.
 */
export async function loadFactsOfStart(
  db: Db,
  rollout: Pick<RolloutRow, 'id' | 'max_in_flight' | 'direction'>,
  nodeIds: readonly string[],
): Promise<RolloutNodeFacts[]> {
  const rows = await selectNodeFacts(db, rollout.id)
    .where((where) =>
      where.or([
        where('node_id', 'in', [...nodeIds, oneBegun(db, rollout.id)]),
        ...(rollout.max_in_flight === null && rollout.direction !== 'rollback'
          ? []
          : [where('status', 'in', ['in_progress', 'validating'])]),
      ]),
    )
    .execute();
  return rows.map(nodeFacts);
}

/** One started node is enough, because rules only check whether any exists. */
function oneBegun(db: Db, rolloutId: string) {
  return db
    .selectFrom('rollout_nodes')
    .select('node_id')
    .where('rollout_id', '=', rolloutId)
    .where('attempt_count', '>', 0)
    .orderBy('node_id') // the order in which nodes start
    .limit(1);
}
