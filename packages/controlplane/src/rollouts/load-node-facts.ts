import type { RolloutNodeFacts } from '@hoodcloud/domain/rollout-snapshot';
import type { Db } from '../db/database.ts';
import { NODE_FACTS, nodeFacts } from './rollout-facts.ts';
import type { RolloutRow } from './rollout-row.ts';

/** The rows of a rollout as a decision needs them, batch by batch. */
export function selectNodeFacts(db: Db, rolloutId: string) {
  return db
    .selectFrom('rollout_nodes')
    .select(NODE_FACTS)
    .where('rollout_id', '=', rolloutId)
    .orderBy('batch_index')
    .orderBy('node_id');
}

/** What a decision knows of the rows of a rollout. */
export async function loadNodeFacts(db: Db, rolloutId: string): Promise<RolloutNodeFacts[]> {
  return (await selectNodeFacts(db, rolloutId).execute()).map(nodeFacts);
}

/**
 * What the gates ask when one node begins: its row, one that was begun, and those in flight where their number is limited.
 * Without a limit they may be ten thousand, for each of ten thousand that begin.
 */
export async function loadFactsOfStart(
  db: Db,
  rollout: Pick<RolloutRow, 'id' | 'max_in_flight'>,
  nodeId: string,
): Promise<RolloutNodeFacts[]> {
  const rows = await selectNodeFacts(db, rollout.id)
    .where((where) =>
      where.or([
        where('node_id', 'in', [nodeId, oneBegun(db, rollout.id)]),
        ...(rollout.max_in_flight === null ? [] : [where('status', 'in', ['in_progress', 'validating'])]),
      ]),
    )
    .execute();
  return rows.map(nodeFacts);
}

/** A node that was begun stands for all of them: rules ask only whether there is one. */
function oneBegun(db: Db, rolloutId: string) {
  return db
    .selectFrom('rollout_nodes')
    .select('node_id')
    .where('rollout_id', '=', rolloutId)
    .where('attempt_count', '>', 0)
    .orderBy('node_id') // as they start
    .limit(1);
}
