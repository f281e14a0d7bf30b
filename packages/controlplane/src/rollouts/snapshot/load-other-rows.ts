import { hasSwappedWell, isArmedEarlier, type OtherRow } from '@hoodcloud/domain/fork/handover';
import type { FleetNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { IN_FLIGHT_NODE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { RolloutRow } from '../store/rollout-row.ts';

type Fork = Pick<RolloutRow, 'id' | 'activation'>;

/** By node id: its rows in the rollouts that share the chain with this fork's rollout, or have since it was created. */
export async function loadOtherRows(db: Db, { id, activation }: Fork): Promise<Map<string, OtherRow[]>> {
  const rowsOf = new Map<string, OtherRow[]>();
  if (activation === 'rollout') return rowsOf;
  const { rows } = await sql<OtherRow & { nodeId: string }>`
    select n.node_id as "nodeId", r.id as "rolloutId", r.target_version as version,
           case when r.start_at_height is distinct from own.start_at_height then 'patch'
                when r.created_at < own.created_at then 'earlier' else 'later' end as role,
           coalesce(r.release_spec ? 'halt_config', false) as "setsHaltHeight",
           n.status, n.attempt_count > 0 as "hasAttempt", n.stage_state as "stageState",
           extract(epoch from n.ended_at)::float8 * 1000 as "endedAt",
           extract(epoch from n.stage_changed_at)::float8 * 1000 as "stageChangedAt",
           n.stage_error is not null as "hasStageError",
           c.id is not null and c.operation = 'STAGE' and c.result_taken_at is null as "hasOpenCommand"
      from rollouts own
      join rollouts r on r.chain_profile_id = own.chain_profile_id and r.binary_name = own.binary_name and r.id <> own.id
      join rollout_nodes n on n.rollout_id = r.id
      left join agent_commands c on c.id = n.stage_command_id
     where own.id = ${id}
       and (r.status = any(${[...ACTIVE_ROLLOUT_STATUSES]}) or n.status = any(${[...IN_FLIGHT_NODE_STATUSES]})
            or (r.updated_at > own.created_at and (n.attempt_count > 0 or n.stage_goal is not null)))`.execute(db);
  for (const { nodeId, ...row } of rows) rowsOf.set(nodeId, [...(rowsOf.get(nodeId) ?? []), row]);
  return rowsOf;
}

/** Adds the earlier release that a node's agent swaps to, or has swapped to, instead of this rollout's. */
export async function withEarlierArming(
  db: Db,
  rollout: Fork,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  if (fleet.size === 0) return fleet;
  for (const [nodeId, others] of await loadOtherRows(db, rollout)) {
    const [node, earlier] = [fleet.get(nodeId), others.find((other) => isArmedEarlier(other) || hasSwappedWell(other))];
    if (node && earlier) fleet.set(nodeId, { ...node, armedWith: earlier.version });
  }
  return fleet;
}
