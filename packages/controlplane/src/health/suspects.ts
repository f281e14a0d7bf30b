import type { DownAs } from '@hoodcloud/domain/node/down-as';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { DOWN_AS, IS_IN_HALT_RESTART, IS_REPLACED, IS_STOPPED_IN_CHECK, WAS_KEPT_DOWN } from '../nodes/down-as.ts';
import { onlineAt } from '../nodes/liveness.ts';
import { loadConditions, mayBeUnwell, type ObservedNode } from '../nodes/node-conditions.ts';

/** A node that may need an incident. */
export interface Suspect extends ObservedNode {
  /** An upgrade is changing it, and judges it. */
  readonly inMaintenance: boolean;
  /** We are restarting it to set or clear a halt height. */
  readonly isRestarting: boolean;
  /** It is armed for a fork that its chain has reached, and no attempt has begun. */
  readonly isSwapDue: boolean;
  readonly isReplaced: boolean;
  /** Its agent has not started it after an upgrade, although nobody had stopped it. */
  readonly wasKeptDown: boolean;
  readonly downAs: DownAs | null;
  /** Also while the watch after its upgrade is about to page. */
  readonly hasUpgradePage: boolean;
  /** It waits for approval, or is on its way to another control plane. */
  readonly isGuest: boolean;
  /** Where a silent node last ran. Nodes share a host if their agents last reported the same boot. */
  readonly host: { readonly id: string; readonly name: string } | null;
}

/** A rollout has paged somebody about the node `n` within the last hour. An older page may be about something else. */
export const HAS_UPGRADE_PAGE = sql`((n.id in (
  select node_id from incidents
   where status <> 'resolved' and severity = 'critical' and rollout_id is not null
     and created_at > now() - interval '1 hour')) is true)`;

export async function loadSuspects(db: Db, now: Date): Promise<Suspect[]> {
  const which = sql`n.state not in ('terminating', 'terminated', 'failed') and n.last_heartbeat_at is not null
    and (${mayBeUnwell(now)} or n.signing ? 'keyLoss')`;
  const more = sql`
    n.state = 'maintenance' and not ${IS_STOPPED_IN_CHECK} as "inMaintenance", ${IS_REPLACED} as "isReplaced",
    ${DOWN_AS} as "downAs",
    n.state = 'down' and exists (select from rollout_nodes rn where rn.node_id = n.id and ${WAS_KEPT_DOWN}) as "wasKeptDown",
    ${HAS_UPGRADE_PAGE} or n.id in (
      select node_id from health_validations where watch_reason is not null and watch_until is not null) as "hasUpgradePage",
    n.pending_approval or n.moved_out_at is not null as "isGuest",
    ${IS_IN_HALT_RESTART} as "isRestarting",
    n.id in (
      select rn.node_id from rollouts r
        join chain_heights h on h.chain_profile_id = r.chain_profile_id and h.best_height >= r.start_at_height - 1
        join rollout_nodes rn on rn.rollout_id = r.id and rn.status = 'pending' and rn.stage_state = 'armed'
       where r.status in ('running', 'paused')) as "isSwapDue",
    (select jsonb_build_object('id', md5(s.boot_id || s.hostname), 'name', s.hostname) from agent_sessions s
      where s.node_id = n.id and s.boot_id <> '' and not ${onlineAt(now)} order by s.connected_at desc limit 1) as host`;
  return [...(await loadConditions<Suspect>(db, now, which, more)).values()];
}

export function hostOf({ host, id, name }: Suspect): NonNullable<Suspect['host']> {
  return host ?? { id, name };
}

/** The details of an incident that stands for all of these nodes. */
export function chainsOf(nodes: readonly Suspect[] = []): { chain_profile_ids: string[] } {
  return { chain_profile_ids: [...new Set(nodes.map(({ chain }) => chain))] };
}
