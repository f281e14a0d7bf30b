import type { LostPeer } from '@hoodcloud/domain/health/health-input';
import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { SIGNS } from '../nodes/down-validators.ts';
import { onlineAt } from '../nodes/liveness.ts';
import { PEERS_OF_PART } from '../nodes/node-readings.ts';
import { SAMPLE } from './load-witnesses.ts';
import type { OpenValidation } from './open-validations.ts';

/**
 * A validator that has fewer peers than before a sentry's upgrade, although enough sentries are up. Nodes report only
 * how many peers they have, so one that had no more than its chain has sentries is taken to stand behind those.
 */
export async function loadLostPeer(db: Db, check: OpenValidation, now: Date): Promise<LostPeer | undefined> {
  const ofChain = sql`n.chain_profile_id = ${check.chainProfileId} and n.removed_at is null`;
  const startedAt = sql`(select rn.started_at from health_validations v
    join rollout_nodes rn on rn.id = v.rollout_node_id where v.id = ${check.id})`;
  const { rows } = await sql<LostPeer>`
    select n.name as validator, earlier.least as before, since.most as peers
      from (select n.id, n.name from nodes n where ${ofChain} and ${SIGNS} and ${onlineAt(now)} limit ${SAMPLE}) n,
           (select count(*) as total, count(*) filter (where n.state <> 'down' and ${onlineAt(now)}) as up
              from nodes n where ${ofChain} and n.node_type = ${SENTRY}) sentries,
           lateral ${latestPeers(sql`< ${startedAt}`)} earlier,
           lateral ${latestPeers(sql`> ${new Date(check.since)}`)} since
     where earlier.least <= sentries.total and since.most < least(earlier.least, sentries.up)
     order by n.name limit 1`.execute(db);
  return rows[0];
}

/** The range of the peer count of the node `n` in its last few heartbeats of that time. */
function latestPeers(when: RawBuilder<unknown>): RawBuilder<unknown> {
  return sql`(
    select min(${PEERS_OF_PART}) as least, max(${PEERS_OF_PART}) as most
      from (select components from node_heartbeats
             where node_id = n.id and received_at ${when} order by received_at desc limit 4) h,
           jsonb_array_elements(h.components) as part)`;
}
