import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { SIGNS } from '../nodes/down-validators.ts';
import { OFFLINE_AFTER_MS, onlineAt } from '../nodes/liveness.ts';
import { latestPeers } from '../nodes/node-readings.ts';
import { MAY_RUN } from '../nodes/shared-keys.ts';
import { SAMPLE } from './load-witnesses.ts';
import type { OpenValidation } from './open-validations.ts';

/** See `HealthInput.validatorDoubt`. */
export async function loadValidatorDoubt(db: Db, check: OpenValidation, now: Date): Promise<Reason | undefined> {
  return (await unseenValidator(db, check, now)) ?? lostPeer(db, check, now);
}

/** A sentry that is further behind has no new blocks to pass on. */
const SERVING_LAG = 3;

/** See `HealthInput.sentriesAwayAt`. */
export async function loadSentriesAwayAt(db: Db, check: OpenValidation, now: Date): Promise<number | null> {
  const since = new Date(check.since);
  const { rows } = await sql<{ at: Date | null }>`
    with sentries as (
      select id from nodes where chain_profile_id = ${check.chainProfileId} and node_type = ${SENTRY}
         and removed_at is null and height is not null
       order by last_heartbeat_at desc nulls last limit ${SAMPLE}),
    served as (
      select received_at as at from node_heartbeats
       where node_id = any(array(table sentries)) and received_at > ${since}
         and judged ->> 'height' is not null and coalesce(lag, 0) <= ${SERVING_LAG}
      union all values (${since}::timestamptz), (${now}::timestamptz))
    select max(at) as at from (select at, at - lag(at) over (order by at) as gap from served) gaps
     where gap > make_interval(secs => ${OFFLINE_AFTER_MS / 1000}) and exists (table sentries)`.execute(db);
  return rows[0]?.at?.getTime() ?? null;
}

/** A validator that was signing when its agent fell silent. After a day, it must not hold up every sentry any longer. */
async function unseenValidator(db: Db, check: OpenValidation, now: Date): Promise<Reason | undefined> {
  const { rows } = await sql<{ validator: string }>`
    select min(n.name) filter (where n.signing ->> 'status' = 'signing') as validator from nodes n
     where n.chain_profile_id = ${check.chainProfileId} and n.removed_at is null and ${SIGNS}
       and n.last_heartbeat_at > ${new Date(check.since)}::timestamptz - interval '1 day'
     group by coalesce(nullif(n.signing #>> '{keys,identity}', ''), n.id::text)
    having bool_or(n.signing ->> 'status' = 'signing')
       and not bool_or(${onlineAt(now)} and n.last_heartbeat_at > ${new Date(check.since)} and n.application_health <> 'critical')
     order by 1 limit 1`.execute(db);
  return rows[0] && reason('validator_unseen', rows[0]);
}

/**
 * A validator that has fewer peers than before a sentry's upgrade, and no stopped sentry accounts for that. A silent one
 * may well be its only peer. Nodes report only how many peers they have, so one that had no more than its chain has
 * sentries is taken to stand behind those.
 */
async function lostPeer(db: Db, check: OpenValidation, now: Date): Promise<Reason | undefined> {
  const ofChain = sql`n.chain_profile_id = ${check.chainProfileId} and n.removed_at is null`;
  const startedAt = sql`(select rn.started_at from health_validations v
    join rollout_nodes rn on rn.id = v.rollout_node_id where v.id = ${check.id})`;
  const isSeenStopped = sql`n.state = 'down' and ${onlineAt(now)} and not exists (
    select from node_components c where c.node_id = n.id and c.binary_name = ${check.binaryName} and ${MAY_RUN})`;
  const { rows } = await sql<{ validator: string; before: number; peers: number; silent: string | null }>`
    select n.name as validator, earlier.peers as before, since.peers, sentries.silent
      from (select n.id, n.name from nodes n where ${ofChain} and ${SIGNS} and ${onlineAt(now)} limit ${SAMPLE}) n,
           (select count(*) as total, count(*) filter (where (${isSeenStopped}) is not true) as up,
                   min(n.name) filter (where not ${onlineAt(now)}) as silent
              from nodes n where ${ofChain} and n.node_type = ${SENTRY}) sentries,
           lateral ${latestPeers(sql`< ${startedAt}`)} earlier,
           lateral ${latestPeers(sql`> ${new Date(check.since)}`)} since
     where earlier.peers <= sentries.total and since.peers < least(earlier.peers, sentries.up)
     order by n.name limit 1`.execute(db);
  if (rows[0] === undefined) return undefined;
  const { silent, ...params } = rows[0];
  const detail = `It may instead have lost ${silent}, which does not report, so look at that host first.`;
  return reason('validator_lost_peer', { ...params, ...(silent !== null && { detail }) });
}
