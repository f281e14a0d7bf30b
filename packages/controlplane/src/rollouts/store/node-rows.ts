import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import type { RolloutNodeRow, RolloutRow } from './rollout-row.ts';

type NodeOfRollout = Omit<AttemptRef, 'attempt'>;

function updateNode(db: Db, { rolloutId, nodeId }: NodeOfRollout) {
  return db.updateTable('rollout_nodes').where('rollout_id', '=', rolloutId).where('node_id', '=', nodeId);
}

/** Marks nodes as offered to Temporal, so that the next decision does not choose them again. */
export async function offerNodes(db: Db, rolloutId: string, nodeIds: readonly string[], at: Date): Promise<void> {
  await db
    .updateTable('rollout_nodes')
    .set({ offered_at: at })
    .where('rollout_id', '=', rolloutId)
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .execute();
}

export async function withdrawOffer(db: Db, node: NodeOfRollout): Promise<void> {
  await updateNode(db, node).set({ offered_at: null }).execute();
}

/** Asks for one more attempt on a locked row. */
export async function requestAttempt(db: Db, row: RolloutNodeRow, direction: RolloutRow['direction']): Promise<void> {
  await db
    .updateTable('rollout_nodes')
    .set({ requested_attempt: row.attempt_count + 1, attempt_direction: direction })
    .set({ offered_at: null, updated_at: new Date() })
    .where('id', '=', row.id)
    .execute();
}

/** Withdraws an attempt that has not started. The row keeps its status, which says what is on the host. */
export async function withdrawAttempt(db: Db, row: RolloutNodeRow): Promise<void> {
  await db
    .updateTable('rollout_nodes')
    .set({ requested_attempt: row.attempt_count, offered_at: null, updated_at: new Date() })
    .where('id', '=', row.id)
    .execute();
}

/** A resumed attempt keeps the start time that `row` had before. */
export async function restoreStartTime(db: Db, row: RolloutNodeRow): Promise<void> {
  await db.updateTable('rollout_nodes').set({ started_at: row.started_at }).where('id', '=', row.id).execute();
}

export async function writeNodeReason(db: Db, node: NodeOfRollout, { code, params }: Reason): Promise<void> {
  await updateNode(db, node)
    .set({ status_reason: code, status_reason_params: json(params) })
    .execute();
}

/** Removes the rows of nodes that the same transaction inserts again. */
export async function deleteNodeRows(db: Db, rolloutId: string, nodeIds: readonly string[]): Promise<void> {
  await db
    .deleteFrom('rollout_nodes')
    .where('rollout_id', '=', rolloutId)
    .where('node_id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .execute();
}
