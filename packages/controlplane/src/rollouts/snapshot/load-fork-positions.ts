import type { Fork } from '@hoodcloud/domain/fork/fork';
import { type ForkPosition, isSameHeight } from '@hoodcloud/domain/fork/fork-position';
import type { ChainFacts } from '@hoodcloud/domain/health/chain-height';
import type { FleetNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { planNameOf } from '../release/release-spec.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

type Scheduled = Pick<RolloutRow, 'id' | 'binary_name' | 'start_at_height'>;

interface PositionRow {
  readonly id: string;
  readonly height: number | null;
  readonly grewAt: Date | null;
  readonly down: boolean;
  readonly haltHeight: number | null;
  readonly haltPlan: string | null;
  readonly swappedBefore: boolean;
  readonly binaryChanged: boolean;
}

/** By node id: where each node is relative to a fork. Nodes that lack the rollout's component are absent. */
export async function loadForkPositions(
  db: Db,
  rollout: Scheduled,
  nodeIds: readonly string[],
): Promise<Map<string, ForkPosition>> {
  const { rows } = await sql<PositionRow>`
    select n.id, n.height, n.height_grew_at as "grewAt", c.crashed or not c.active or n.state = 'down' as down,
           c.halt_height as "haltHeight", c.halt_plan as "haltPlan",
           exists (select 1 from rollout_nodes rn join rollouts r on r.id = rn.rollout_id
                    where rn.node_id = n.id and r.id <> ${rollout.id} and r.binary_name = c.binary_name
                      and r.start_at_height = ${rollout.start_at_height}
                      and (rn.stage_state = 'activated' or (rn.attempt_count > 0 and r.activation <> 'rollout'))
                  ) as "swappedBefore",
           exists (select 1 from rollout_nodes rn
                    where rn.rollout_id = ${rollout.id} and rn.node_id = n.id
                      and rn.previous_installed_checksum <> c.running_checksum) as "binaryChanged"
      from nodes n join node_components c on c.node_id = n.id and c.binary_name = ${rollout.binary_name}
     where n.id = any(${[...nodeIds]}::uuid[])`.execute(db);
  return new Map(
    rows.map(({ id, grewAt, haltHeight, haltPlan, ...position }) => [
      id,
      {
        ...position,
        heightGrewAt: grewAt?.getTime() ?? null,
        notice: haltHeight === null ? null : { height: haltHeight, plan: haltPlan || null },
      },
    ]),
  );
}

/** Adds fork positions to the nodes. They are not loaded for a rollout without a height, unless a fork is ahead. */
export async function withForkPositions(
  db: Db,
  rollout: Scheduled,
  { bestHeight, haltNoticeHeights = [] }: ChainFacts,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  const isForkAhead = haltNoticeHeights.some((height) => (bestHeight ?? 0) <= height);
  if (fleet.size === 0 || (rollout.start_at_height === null && !isForkAhead)) return fleet;
  const positions = await loadForkPositions(db, rollout, [...fleet.keys()]);
  return new Map(
    [...fleet].map(([id, node]) => {
      const fork = positions.get(id);
      return [id, fork === undefined ? node : { ...node, fork }];
    }),
  );
}

/**
 * By node id: the fork that a rollout takes the node through; null if none is known. When the rollout has only a
 * height, the node's halt notice supplies the plan name.
 */
export async function loadForksOfNodes(
  db: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
): Promise<Map<string, Fork | null>> {
  const needsNotices = rollout.start_at_height !== null && planNameOf(rollout) === null;
  const positions = needsNotices ? await loadForkPositions(db, rollout, nodeIds) : null;
  return new Map(
    nodeIds.map((nodeId) => {
      const notice = positions?.get(nodeId)?.notice;
      return [nodeId, forkOf(rollout, notice ? [notice] : [])];
    }),
  );
}

/** The fork of a rollout whose nodes have given these halt notices; null if none is known. */
export function forkOf(rollout: RolloutRow, notices: readonly Fork[]): Fork | null {
  const { start_at_height: height } = rollout;
  if (height === null) return null;
  const plan = planNameOf(rollout);
  if (plan !== null) return { height, plan };
  const notice = notices.find((one) => isSameHeight(one.height, height));
  return notice ?? (rollout.activation === 'height' ? { height, plan: null } : null);
}
