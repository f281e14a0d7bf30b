import { messageOf, type Reason } from '@hoodcloud/domain/reasons/reasons';
import type {
  FleetNodeFacts,
  RolloutSnapshot,
  TroubledNode,
} from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { isAmong, loadUnwell } from '../../nodes/node-conditions.ts';

/** The health checks that block a rollout: stalled ones, and passed ones whose node is catching up or in trouble. */
export async function loadHealthHolds(
  db: Db,
  rolloutId: string,
  groupId: string | null = null,
): Promise<Required<Pick<RolloutSnapshot, 'stalledChecks' | 'catchingUp' | 'troubled'>>> {
  const rows = await db
    .selectFrom('health_validations as v')
    .innerJoin('rollout_nodes as rn', 'rn.id', 'v.rollout_node_id')
    .select([
      'v.node_id',
      'v.reasons',
      'v.catch_up_by',
      'v.status',
      'v.watch_reason',
      'v.regressed_at',
      'rn.batch_index',
    ])
    .where('v.rollout_id', '=', rolloutId)
    .where(sql<boolean>`(v.watch_reason is not null or v.catch_up_by is not null
                    or (v.status = 'open' and v.stalled_at is not null))`)
    .orderBy('v.created_at')
    .execute();
  return {
    stalledChecks: rows
      .filter(({ status }) => status === 'open')
      .map((row) => ({ nodeId: row.node_id, why: (row.reasons as readonly Reason[]).map(messageOf).join(' ') })),
    troubled: rows
      .flatMap(({ node_id: nodeId, watch_reason: why, regressed_at: at }) =>
        why === null ? [] : [{ nodeId, why: messageOf(why as Reason), regressedAt: at?.getTime() ?? null }],
      )
      .concat(groupId === null ? [] : await loadEarlierRegressions(db, groupId)),
    catchingUp: rows.flatMap(({ node_id: nodeId, batch_index: batchIndex, catch_up_by: by }) =>
      by === null ? [] : [{ nodeId, batchIndex, deadline: by.getTime() }],
    ),
  };
}

/** Nodes that regressed after an earlier component of the group had completed, when it could no longer pause for them. */
async function loadEarlierRegressions(db: Db, groupId: string): Promise<TroubledNode[]> {
  const rows = await db
    .selectFrom('rollouts as r')
    .innerJoin('health_validations as v', 'v.rollout_id', 'r.id')
    .select(['v.node_id', 'v.watch_reason', 'v.regressed_at'])
    .where('r.group_id', '=', groupId)
    .where('v.watch_reason', 'is not', null)
    .whereRef('v.regressed_at', '>', 'r.ended_at')
    .execute();
  return rows.map((row) => ({
    nodeId: row.node_id,
    why: messageOf(row.watch_reason as Reason),
    regressedAt: row.regressed_at?.getTime() ?? null,
  }));
}

/** Adds what the `state` of an upgraded canary does not show. */
export async function withCanaryHealth(
  db: Db,
  { rollout, nodes }: Pick<RolloutSnapshot, 'rollout' | 'nodes'>,
  now: Date,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  const ids = nodes.filter((row) => row.batchIndex === 0 && row.status === 'succeeded').map(({ nodeId }) => nodeId);
  if (rollout.strategy !== 'canary' || ids.length === 0) return fleet;
  for (const [id, { conditions }] of await loadUnwell(db, now, isAmong(ids))) {
    const { Healthy, Signing } = conditions;
    const reportsFault = Healthy.status === 'false' || Signing?.status === 'false';
    const node = fleet.get(id);
    if (node) fleet.set(id, { ...node, reportsFault, isUnanswered: Healthy.reason?.code === 'probe_failed' });
  }
  return fleet;
}
