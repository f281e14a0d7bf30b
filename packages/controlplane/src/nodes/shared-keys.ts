import { type KeyHolder, type StartBan, startBanOf } from '@hoodcloud/domain/guards/start-ban';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { OFFLINE_AFTER_MS, silenceCountsFrom } from './liveness.ts';

/** Local keys that several nodes of one chain had when they last ran. Nodes that share a remote signer have none. */
export interface SharedKeys {
  /** The first of them. */
  readonly key: string;
  readonly count: number;
  /** In the order of their node ids. */
  readonly holders: readonly KeyHolder[];
}

/** @param chain omitted: all chains */
export async function loadSharedKeys(db: Db, chain?: string): Promise<SharedKeys[]> {
  // Sentries that were copied from one image share a key that is no validator's.
  const { rows } = await sql<{ members: string[]; key: string; count: number }>`
    select members, min(key) as key, count(*)::int as count
      from (select k.key, array_agg(distinct n.id || ' ' || c.binary_name) as members
              from node_components c join nodes n on n.id = c.node_id, unnest(c.local_keys) as k(key)
             where n.state not in ('terminating', 'terminated') and c.local_keys is not null
               and ${chain === undefined ? sql`true` : sql`n.chain_profile_id = ${chain}`}
             group by n.chain_profile_id, k.key
            having count(distinct n.id) > 1
               and bool_or(n.node_type = 'validator' or n.signing ->> 'standing' <> 'inactive')) shared
     group by members`.execute(db);
  if (rows.length === 0) return [];
  const holders = await loadHolders(
    db,
    rows.flatMap(({ members }) => members.map((one) => one.slice(0, one.indexOf(' ')))),
  );
  return rows.map(({ members, ...keys }) => ({ ...keys, holders: members.flatMap((one) => holders.get(one) ?? []) }));
}

/**
 * Its upgrade has started it already, so if it is stopped now, that was a person. `is true` makes Postgres hash the open
 * checks once. With stale statistics, a join scans them all for each node.
 */
export const IS_IN_CHECK = sql`(((n.id, c.binary_name) in (
  select v.node_id, v.binary_name from health_validations v where v.status = 'open')) is true)`;

/** Its runtime does not answer, so it may well run. */
export const IS_UNREADABLE = sql`coalesce(starts_with(c.health_error, ${UNREADABLE}), false)`;

export const MAY_RUN = sql`(c.active or c.in_transition or ${IS_UNREADABLE})`;

/**
 * Its last report is from the middle of a command that restarts it, so it may have been started since. That outlasts a
 * skip or a cancel.
 */
export const WAS_IN_COMMAND = sql`exists (
  select from rollout_nodes rn join agent_commands a on a.rollout_node_id = rn.id
    left join halt_restarts hr on hr.rollout_node_id = rn.id
   where rn.node_id = n.id
     and (a.operation in ('UPGRADE', 'COMPENSATE') or a.operation in ('STAGE', 'UNSTAGE') and hr.baseline is not null)
     and c.updated_at between a.created_at and coalesce(a.ended_at, 'infinity'))`;

/** Every component of these nodes, by node id and name. */
export async function loadHolders(db: Db, nodeIds: readonly string[]): Promise<Map<string, KeyHolder>> {
  const recently = sql`now() - make_interval(secs => ${OFFLINE_AFTER_MS / 1000})`;
  const isRecent = sql`c.updated_at > ${recently}`;
  const { rows } = await sql<KeyHolder>`
    select n.id as "nodeId", n.name, c.binary_name as "binaryName",
           case when c.keys_loaded_at = c.updated_at then 'loaded'
                when ${MAY_RUN} or n.state = 'maintenance' and (c.crashed or not ${IS_IN_CHECK}) then 'starting'
                when c.crashed then 'crashed'
                when not ${isRecent} and ${WAS_IN_COMMAND} then 'starting' else 'stopped' end as state,
           ${isRecent} and not ${IS_UNREADABLE} as "isReporting",
           ${isRecent} and not (${MAY_RUN} or c.crashed) as "isSeenStopped",
           (c.restart_times[1] > ${recently}) is true as "isRestarted",
           coalesce(extract(epoch from c.keys_loaded_at) * 1000, 0)::float8 as "loadedAt",
           (extract(epoch from c.updated_at) * 1000)::float8 as "reportedAt"
      from nodes n join node_components c on c.node_id = n.id
     where n.id = any(${[...nodeIds]}::uuid[])`.execute(db);
  const now = new Date();
  const isOutage = isRecovering(await silenceCountsFrom(db, now), now.getTime());
  // After an outage of the control plane, a silent node probably still runs, but its last report proves nothing new.
  const presumed = (row: KeyHolder): KeyHolder =>
    isOutage && !row.isReporting && row.state === 'loaded'
      ? { ...row, state: 'starting', isReporting: true, isPresumed: true }
      : row;
  return new Map(rows.map((row) => [`${row.nodeId} ${row.binaryName}`, presumed(row)]));
}

export interface HolderBan extends StartBan {
  readonly own: KeyHolder;
}

/** By node id, for every node that shares a key: its components that must not be started, the firmest ban first. */
export function startBansOf(shared: readonly SharedKeys[]): Map<string, HolderBan[]> {
  const bans = new Map<string, HolderBan[]>();
  for (const { holders } of shared) {
    for (const own of holders) {
      const ban = startBanOf(own, holders);
      const all = [...(bans.get(own.nodeId) ?? []), ...(ban ? [{ ...ban, own }] : [])];
      bans.set(
        own.nodeId,
        all.sort((a, b) => Number(b.holderRuns) - Number(a.holderRuns)),
      );
    }
  }
  return bans;
}
