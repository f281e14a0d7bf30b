import { type BatchOrderView, batchOrderSchema } from '@hoodcloud/contracts/http/rollout-options';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { BatchOrder } from '@hoodcloud/domain/rollout/batching/batch-order';
import type { BatchedNode } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { DOWN_AS } from '../../nodes/down-as.ts';
import { SIGNS } from '../../nodes/down-validators.ts';

/** The fields of a request that determine the order of the nodes. */
export function batchOrderOf(request: CreateRolloutRequest): BatchOrder {
  const { canary_node_ids, canary_selector, batches, ramp } = request;
  return { canary_node_ids, canary_selector, batches, ramp };
}

/** Reads `rollouts.batch_order`. */
export function storedBatchOrder(column: unknown): BatchOrderView | null {
  return column === null ? null : batchOrderSchema.parse(column);
}

/** The node attributes that selectors and batches depend on, by node id. */
export async function scopedNodes(db: Db, nodeIds: readonly string[]): Promise<Map<string, BatchedNode>> {
  const rows = await db
    .selectFrom('nodes as n')
    .select(['id', 'chain_profile_id as chainProfileId', 'node_type as nodeType', 'labels', DOWN_AS.as('downAs')])
    .select(['state', SIGNS.as('signs')])
    .where('id', '=', sql<string>`any(${[...nodeIds]}::uuid[])`)
    .execute();
  return new Map(rows.map(({ id, ...node }) => [id, node as BatchedNode]));
}
