import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { isLate, lateBatches } from '@hoodcloud/domain/rollout/batching/batch-plan';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import { isOnline } from '../../nodes/liveness.ts';
import { scopedNodes, storedBatchOrder } from '../store/batch-order-of.ts';
import { deleteNodeRows, writeNodeReason } from '../store/node-rows.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { insertRows } from '../store/target-rows.ts';
import { targetNodeIds } from './evaluate-targets.ts';

/**
 * Appends late nodes after all others, once each, with an event. `skipped` is final (spec "NodeUpgradeStatus"), so a
 * skipped node's row is replaced by a new one; its events cover both.
 * @param rollout locked
 * @param now epoch milliseconds by the database's clock
 * @returns how many nodes were added
 */
export async function pickUpLateNodes(tx: Db, rollout: RolloutRow, now: number): Promise<number> {
  const late = await findLate(tx, rollout, new Date(now));
  if (late.size === 0) return 0;
  const nodeIds = [...late.keys()];
  const batches = lateBatches(
    {
      strategy: rollout.strategy,
      batchSize: rollout.batch_size,
      canarySize: rollout.canary_size,
      seed: rollout.id,
      nodes: nodeIds,
      order: storedBatchOrder(rollout.batch_order),
      nodeTypes: nodeTypesOf(rollout),
      facts: await scopedNodes(tx, nodeIds),
    },
    await lastBatch(tx, rollout.id),
  );
  await deleteNodeRows(tx, rollout.id, nodeIds);
  await insertRows(tx, rollout, nodeIds, batches, { late: true });
  for (const [nodeId, came] of late) await report(tx, rollout.id, nodeId, came, batches.get(nodeId) ?? 0);
  return late.size;
}

type Came = 'joined' | 'came back';

/** By node id: whether it joined or reconnected. */
async function findLate(tx: Db, rollout: RolloutRow, now: Date): Promise<Map<string, Came>> {
  const ids = await targetNodeIds(tx, rollout);
  const rows = await tx
    .selectFrom('nodes as n')
    .leftJoin('rollout_nodes as r', (join) => join.onRef('r.node_id', '=', 'n.id').on('r.rollout_id', '=', rollout.id))
    .select([
      'n.id',
      'n.last_heartbeat_at',
      'r.id as row_id',
      'r.status',
      'r.status_reason',
      'r.late',
      'r.attempt_count',
    ])
    .where('n.id', '=', sql<string>`any(${ids}::uuid[])`)
    .where('n.joined_at', 'is not', null)
    // Commands reference the row, so a row that has any cannot be replaced.
    .where((where) =>
      where.not(
        where.exists(where.selectFrom('agent_commands as c').select('c.id').whereRef('c.rollout_node_id', '=', 'r.id')),
      ),
    )
    .orderBy('n.id')
    .execute();
  return new Map(
    rows.flatMap((one): [string, Came][] => {
      const { status, status_reason: statusReason } = one;
      const row = status === null ? null : { status, statusReason, late: one.late ?? false };
      if (!isLate({ online: isOnline(one.last_heartbeat_at, now), row })) return [];
      return [[one.id, row === null || statusReason === 'never_joined' ? 'joined' : 'came back']];
    }),
  );
}

/** Null when the rollout has no batches. */
async function lastBatch(tx: Db, rolloutId: string): Promise<number | null> {
  const { last } = await tx
    .selectFrom('rollout_nodes')
    .select((select) => select.fn.max('batch_index').as('last'))
    .where('rollout_id', '=', rolloutId)
    .where('batch_index', '>=', 0)
    .executeTakeFirstOrThrow();
  return last;
}

async function report(tx: Db, rolloutId: string, nodeId: string, came: Came, batch: number): Promise<void> {
  const why = reason('picked_up_late', { came });
  await writeNodeReason(tx, { rolloutId, nodeId }, why);
  await appendEvent(tx, {
    kind: 'node_upgrade_picked_up',
    ...nodeSubject(nodeId, rolloutId),
    reason: why,
    actor: 'system:rollout',
    data: { batch },
  });
}
