import type { ConditionView } from '@hoodcloud/contracts/http/conditions';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import {
  NODE_CONDITION_TYPES,
  type NodeConditions,
  type NodeObservation,
  nodeConditions,
} from '@hoodcloud/domain/node-health/node-conditions';
import { MANY_MISSES } from '@hoodcloud/domain/signing/miss-rate';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { conditionView } from '../http/views.ts';
import { HEARTBEAT_MS, onlineAt, silenceCountsFrom } from './liveness.ts';
import { IS_UNREADABLE } from './shared-keys.ts';

export interface ObservedNode extends NodeObservation {
  readonly id: string;
  readonly chain: string;
  readonly state: NodeState;
  readonly heightGrewAt: Date | null;
  readonly signedAt: Date | null;
  readonly conditions: NodeConditions;
}

/** False only if every condition of the node `n` is true. It lets Postgres skip the well nodes of a large fleet. */
export function mayBeUnwell(now: Date): RawBuilder<boolean> {
  return sql<boolean>`(not ${onlineAt(now)} or n.application_health <> 'ok' or n.sync_status <> 'synced'
    or n.signing ->> 'status' not in ('signing', 'inactive')
    or octet_length(n.signing ->> 'turns') - octet_length(replace(n.signing ->> 'turns', 'M', '')) >= ${MANY_MISSES}
    or n.id in (select node_id from node_components
                 where not active or main_pid is null or restart_times[1] > ${now}::timestamptz - interval '1 hour'))`;
}

export function isAmong(nodeIds: readonly string[]): RawBuilder<boolean> {
  return sql<boolean>`n.id = any(${[...nodeIds]}::uuid[])`;
}

/**
 * The conditions of nodes, by ID and in the order of their names. They are derived on each read, so they cannot be stale.
 * @param which a condition on the node `n`
 * @param more further columns, which `More` describes
 */
export async function loadConditions<More = unknown>(
  db: Db,
  now: Date,
  which: RawBuilder<unknown>,
  more: RawBuilder<unknown> = sql`null`,
): Promise<Map<string, ObservedNode & More>> {
  // The node's row also calls a validator degraded that merely does not sign, so the heartbeat says whether a rule fails.
  const { rows } = await sql<ObservedNode & More>`
    select n.id, n.name, n.chain_profile_id as chain, n.state, ${HEARTBEAT_MS} as "lastHeartbeatAt", n.height,
           n.height_grew_at as "heightGrewAt", n.signing, n.signed_at as "signedAt", n.sync_status as "syncStatus",
           coalesce(beat.judged ->> 'application_health', n.application_health) as "applicationHealth",
           beat.judged -> 'unmet' as "unmetRules", beat.judged ->> 'error' as "probeError",
           case when beat.judged ? 'lagging' then beat.lag end as lag,
           n.sync_status = 'stalled' and exists (
             select from chain_heights h where h.chain_profile_id = n.chain_profile_id
                and greatest(h.best_height, n.reference_height) <= n.height + 1) as "isAtHead",
           parts.process, coalesce(parts.restart_times, '[]') as "restartTimes", ${more}
      from nodes n
     cross join lateral (
        select case when bool_and(c.active and coalesce(c.main_pid, 0) > 0) then 'running'
                    when bool_or(${IS_UNREADABLE}) then 'unreadable'
                    when bool_or(c.crashed) then 'crashed'
                    when bool_or(not c.active and not c.in_transition) then 'stopped'
                    when count(*) > 0 then 'changing' end as process,
               jsonb_agg(array(select extract(epoch from at) * 1000 from unnest(c.restart_times) as at))
                 filter (where c.restart_times <> '{}') as restart_times
          from node_components c where c.node_id = n.id) parts
      left join lateral (
        select judged, lag from node_heartbeats
         where node_id = n.id and (n.application_health <> 'ok' or n.sync_status <> 'synced')
         order by received_at desc limit 1) beat on true
     where ${which}
     order by n.name`.execute(db);
  const recovering = rows.length > 0 && isRecovering(await silenceCountsFrom(db, now), now.getTime());
  return new Map(rows.map((row) => [row.id, { ...row, conditions: nodeConditions(row, now.getTime(), recovering) }]));
}

/** `loadConditions` for those nodes that may have a condition which is not true. */
export function loadUnwell(db: Db, now: Date, which: RawBuilder<unknown>): Promise<Map<string, ObservedNode>> {
  return loadConditions(db, now, sql`${which} and ${mayBeUnwell(now)}`);
}

export function conditionViews(node: ObservedNode): ConditionView[] {
  const heardAt = node.lastHeartbeatAt === null ? null : new Date(node.lastHeartbeatAt);
  const began: Readonly<Record<string, Date | null>> = {
    agent_offline: heardAt,
    sync_stalled: node.heightGrewAt,
    waiting_for_block: node.heightGrewAt,
    validator_not_signing: node.signedAt,
    signing_unknown: node.signedAt,
  };
  return NODE_CONDITION_TYPES.flatMap((type) => {
    const condition = node.conditions[type];
    return condition ? conditionView(type, condition, began[condition.reason?.code ?? '']) : [];
  });
}

/** `ChainFacts.isUnobserved` for the chain of the row `h`. A node that does not answer its probes sees nothing. */
export function isUnobserved(now: Date): RawBuilder<boolean> {
  return sql<boolean>`(select true from nodes n
    where n.chain_profile_id = h.chain_profile_id and ${onlineAt(now)} and n.application_health <> 'critical'
      and (n.state = 'healthy' or n.sync_status <> 'unknown') limit 1) is null`;
}
