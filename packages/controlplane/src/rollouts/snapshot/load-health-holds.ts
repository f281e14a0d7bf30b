import { messageOf, type Reason } from '@hoodcloud/domain/reasons/reasons';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';

/** The health checks that block a rollout: stalled ones, and passed ones whose node is still catching up. */
export async function loadHealthHolds(
  db: Db,
  rolloutId: string,
): Promise<Required<Pick<RolloutSnapshot, 'stalledChecks' | 'catchingUp'>>> {
  const rows = await db
    .selectFrom('health_validations as v')
    .innerJoin('rollout_nodes as rn', 'rn.id', 'v.rollout_node_id')
    .select(['v.node_id', 'v.reasons', 'v.catch_up_by', 'rn.batch_index'])
    .where('v.rollout_id', '=', rolloutId)
    .where(sql<boolean>`(v.catch_up_by is not null or (v.status = 'open' and v.stalled_at is not null))`)
    .orderBy('v.created_at')
    .execute();
  return {
    stalledChecks: rows
      .filter(({ catch_up_by }) => catch_up_by === null)
      .map((row) => ({ nodeId: row.node_id, why: (row.reasons as readonly Reason[]).map(messageOf).join(' ') })),
    catchingUp: rows.flatMap(({ node_id: nodeId, batch_index: batchIndex, catch_up_by: by }) =>
      by === null ? [] : [{ nodeId, batchIndex, deadline: by.getTime() }],
    ),
  };
}
