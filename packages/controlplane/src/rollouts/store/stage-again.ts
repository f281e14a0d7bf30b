import type { Db } from '../../db/database.ts';

/**
 * Makes the staging of pending nodes that are not ready due at once. This is how a permanent error is retried.
 * @param nodeId only this node; all when left out
 * @returns whether there was such a node
 */
export async function stageAgain(tx: Db, rolloutId: string, nodeId?: string): Promise<boolean> {
  const notReady = tx
    .updateTable('rollout_nodes')
    .set({ stage_error_permanent: false, stage_changed_at: null })
    .where('rollout_id', '=', rolloutId)
    .where('status', '=', 'pending')
    .where('stage_state', '=', 'not_ready');
  const asked = nodeId === undefined ? notReady : notReady.where('node_id', '=', nodeId);
  return (await asked.executeTakeFirst()).numUpdatedRows > 0;
}
