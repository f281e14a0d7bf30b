import type { DownAs } from '@hoodcloud/domain/node/down-as';
import { OFFLINE_AFTER_MS } from '@hoodcloud/domain/node/silence';
import { sql } from 'kysely';
import { IS_IN_CHECK } from './shared-keys.ts';

const IS_STOPPED = sql`exists (select from node_components own where own.node_id = n.id and not own.active and not own.crashed)`;

/**
 * The key of a validator that has never signed here is unknown, so any other validator of its chain counts for it. The
 * other need not be signing just now, because nobody does while a fork halts the chain. But `maintenance` hides that a
 * node is down, so such a node counts only if it was the last to sign. This reads the whole chain, so test it last.
 */
const IS_COVERED = sql`exists (
  select from nodes other
   where other.chain_profile_id = n.chain_profile_id and other.state in ('healthy', 'syncing', 'degraded', 'maintenance')
     and other.id <> n.id and (other.state = 'maintenance' and other.signed_at < n.signed_at) is not true
     and other.signing #>> '{signedAs,identity}' = coalesce(other.signing #>> '{keys,identity}', other.signing #>> '{signedAs,identity}')
     and (n.signing ->> 'signedAs' is null
          or other.signing #>> '{signedAs,identity}' = nullif(n.signing #>> '{signedAs,identity}', '')))`;

/** The `DownAs` of the node `n`; null unless it is down. */
export const DOWN_AS = sql<DownAs | null>`case
  when n.state <> 'down' then null
  when not exists (select from node_components own where own.node_id = n.id and (own.crashed or not own.active)) then 'failed'
  when (n.signing ->> 'signedAs' is not null or n.node_type = 'validator' and ${IS_STOPPED}) and ${IS_COVERED} then 'standby'
  when ${IS_STOPPED} then 'stopped'
  else 'failed' end`;

/** Its health check only waits for such a node, so it is treated like any that was stopped. */
export const IS_STOPPED_IN_CHECK = sql`exists (
  select from node_components c where c.node_id = n.id and not c.active and not c.crashed and ${IS_IN_CHECK})`;

/** The node `n` is silent, and another has signed with its key since. That one answers for the key even while it is down. */
const HAS_SUCCESSOR = sql`(n.last_heartbeat_at < now() - make_interval(secs => ${OFFLINE_AFTER_MS / 1000}) and n.id in (
  select id
    from (select id, greatest(signed_at, last_heartbeat_at + make_interval(secs => ${OFFLINE_AFTER_MS / 1000})) as offline_at,
                 max(signed_at) over (partition by chain_profile_id, signing #>> '{signedAs,identity}') as key_signed_at
            from nodes where removed_at is null and signing #>> '{signedAs,identity}' <> '') signers
   where key_signed_at > offline_at))`;

/**
 * The node `n` is down while another signs in its place, also in its health check, where its state is `maintenance`.
 * `DOWN_AS` leaves that case out, so that a budget counts the node until its check has ended.
 */
export const IS_STANDBY = sql<boolean>`(((${DOWN_AS}) = 'standby'
  or n.state = 'maintenance' and n.signing ->> 'signedAs' is not null
     and exists (select from node_components c where c.node_id = n.id and not c.active and ${IS_IN_CHECK})
     and ${IS_COVERED}) is true)`;

/** The node `n` has signed, and is down or silent while another signs in its place. */
export const IS_REPLACED = sql<boolean>`((n.signing ->> 'signedAs' is not null
  and (${IS_STANDBY} or ${IS_STOPPED} and ${IS_COVERED} or ${HAS_SUCCESSOR})) is true)`;

/** The attempt `rn` has left the node `n` down, and it has had no block since. */
const WAS_LEFT_DOWN = sql`(rn.status_reason = 'left_stopped' and (n.height_grew_at > rn.ended_at) is not true)`;

/** It was left down because its key might be in use elsewhere. */
export const WAS_KEPT_DOWN = sql`(${WAS_LEFT_DOWN} and rn.status_reason_params ? 'kept_down')`;

/** It has signed, and was left down after a crash. */
export const WAS_LEFT_CRASHED = sql`(${WAS_LEFT_DOWN} and rn.status_reason_params ? 'crashed' and n.signing ->> 'signedAs' is not null)`;

/** The node `n` is being restarted so that it loads a halt height, or drops one. */
export const IS_IN_HALT_RESTART = sql<boolean>`(n.id in (
  select rn.node_id from halt_restarts hr join rollout_nodes rn on rn.id = hr.rollout_node_id
   where hr.status in ('restarting', 'checking')))`;
