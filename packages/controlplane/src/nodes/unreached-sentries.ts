import type { UnreachedSentry } from '@hoodcloud/domain/policy/disruption-budget-facts';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { IS_REPLACED } from './down-as.ts';
import { latestPeers } from './node-readings.ts';

/**
 * The sentries whose upgrade has cost a validator a peer that it has not got back. An undo does not end that, because
 * CometBFT may never dial again, and neither does a failover to a standby that was refused too. A person can accept the
 * loss by resolving the incident.
 * @param which a condition on the node `sentry`
 */
export async function loadUnreachedSentries(
  db: Db,
  now: Date,
  which: RawBuilder<unknown> = sql`true`,
): Promise<(UnreachedSentry & { readonly incidentId: string })[]> {
  const { rows } = await sql<UnreachedSentry & { incidentId: string }>`
    select i.id as "incidentId", sentry.id as "nodeId", sentry.name, min(n.name) as validator
      from incidents i
     cross join jsonb_path_query(i.details, '$.reasons[*] ? (@.code == "validator_lost_peer").params') as loss
      join nodes sentry on sentry.id = i.node_id
      join nodes first on first.name = loss ->> 'validator' and first.chain_profile_id = sentry.chain_profile_id
      join nodes n on n.chain_profile_id = first.chain_profile_id
       and (n.id = first.id or n.signing #>> '{keys,identity}' = nullif(first.signing #>> '{signedAs,identity}', ''))
     cross join lateral ${latestPeers(sql`<= ${now}`)} latest
     where i.status <> 'resolved' and i.category = 'upgrade_stalled' and n.removed_at is null and ${which}
       and latest.peers < (loss ->> 'before')::int and not ${IS_REPLACED}
     group by i.id, sentry.id`.execute(db);
  return rows;
}
