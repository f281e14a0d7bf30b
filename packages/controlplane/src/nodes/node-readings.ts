import type { NodeDuty } from '@hoodcloud/domain/node/node-duty';
import type { PowerReport } from '@hoodcloud/domain/policy/count-quorum';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';

/** What a node's last heartbeat showed. Times are epoch milliseconds. */
interface NodeReading {
  readonly id: string;
  readonly application_health: string;
  readonly sync_status: string;
  readonly height: number | null;
  readonly height_grew_at: number | null;
  readonly reference_height: number | null;
  readonly reference_grew_at: number | null;
  readonly clock_skew_ms: number | null;
  readonly voting_power: number | string | null;
  readonly chain_power: number | string | null;
  readonly voting_key: string | null;
  readonly reported_power: PowerReport | null;
  readonly signing: Signing | null;
}

/** Marks the nodes as seen now, with their readings. The caller has locked their rows. */
export async function writeNodeReadings(tx: Db, rows: readonly NodeReading[]): Promise<void> {
  await sql`
    update nodes n
       set last_heartbeat_at = clock_timestamp(), application_health = h.application_health,
           sync_status = h.sync_status, height = h.height, height_grew_at = to_timestamp(h.height_grew_at / 1000),
           reference_height = h.reference_height, reference_grew_at = to_timestamp(h.reference_grew_at / 1000),
           clock_skew_ms = coalesce(h.clock_skew_ms, n.clock_skew_ms),
           -- keep the last reported power when a heartbeat has none, as just after a restart
           voting_power = coalesce(h.voting_power, n.voting_power), chain_power = coalesce(h.chain_power, n.chain_power),
           voting_power_at = case when coalesce(h.voting_power, h.chain_power) is null then n.voting_power_at
                                  else clock_timestamp() end,
           reported_power = coalesce(h.reported_power, n.reported_power),
           voting_key = case when h.reported_power is null then n.voting_key else h.voting_key end,
           signing = h.signing,
           signed_at = case when h.signing ->> 'status' = 'signing' then clock_timestamp() else n.signed_at end,
           updated_at = clock_timestamp()
      from jsonb_to_recordset(${storableJson(rows)}::jsonb) as h(id uuid, application_health text, sync_status text,
           height bigint, height_grew_at float8, clock_skew_ms int, voting_power bigint, chain_power bigint,
           reference_height bigint, reference_grew_at float8, signing jsonb, voting_key text, reported_power jsonb)
     where n.id = h.id`.execute(tx);
}

/** Forgets that the node was a validator. Its next heartbeat says what it is now. */
export async function forgetSigning(db: Db, nodeId: string): Promise<void> {
  await db.updateTable('nodes').set({ signing: null, signed_at: null }).where('id', '=', nodeId).execute();
}

/** The keys that the validator has left count as its full set from here on, unless it has lost more meanwhile. */
export async function acceptKeyLoss(db: Db, nodeId: string, keysLeft: number): Promise<void> {
  await sql`update nodes set signing = signing - 'keyLoss'
             where id = ${nodeId} and (signing #>> '{signedAs,count}')::int >= ${keysLeft}`.execute(db);
}

/**
 * The duties of each node according to its latest heartbeat, by node ID. A duty is unknown if the node has no
 * heartbeat, or if the duty was added to the profile after that heartbeat.
 */
export async function loadDuties(
  db: Db,
  names: readonly string[],
  nodeIds: readonly string[],
): Promise<Map<string, NodeDuty[]>> {
  if (names.length === 0 || nodeIds.length === 0) return new Map();
  const { rows } = await sql<{ id: string; duties: NodeDuty[] | null }>`
    select n.id, h.judged -> 'duties' as duties
      from unnest(${[...nodeIds]}::uuid[]) as n(id)
      left join lateral (select judged from node_heartbeats
                          where node_id = n.id order by received_at desc limit 1) as h on true`.execute(db);
  return new Map(rows.map(({ id, duties }) => [id, names.map((name) => dutyOf(duties ?? [], name))]));
}

function dutyOf(judged: readonly NodeDuty[], name: string): NodeDuty {
  return judged.find((duty) => duty.name === name) ?? { name, free: null, waitSeconds: null, missing: [] };
}

/**
 * The peer count in `part`, one component of a stored heartbeat; null if it has none. Profiles do not name a peer metric,
 * so it is recognised by its name among those that the health expressions read. `substrate_needs_peers` is a flag.
 */
export const PEERS_OF_PART = sql<number | null>`(
  select sum((metric ->> 'value')::float8)
    from jsonb_array_elements(part -> 'metrics') as metric
   where metric ->> 'name' ~ '(^|_)(peers|peer_count)$' and metric ->> 'name' !~ '(needs|max|min)_peers$'
     and jsonb_typeof(metric -> 'value') = 'number'
   group by metric ->> 'name' order by metric ->> 'name' limit 1)`;

/** Of the node `n`. Peers are reported only if a health rule reads them, so a healthy node's heartbeat need not be opened. */
export const HAS_NO_PEERS = sql`(n.application_health = 'degraded' and exists (
  select from jsonb_array_elements(
    (select components from node_heartbeats where node_id = n.id order by received_at desc limit 1)) as part
   where ${PEERS_OF_PART} = 0))`;

/** The median over the last heartbeats of the node `n` in that time, because a peer that refuses it counts for a moment. */
export function latestPeers(when: RawBuilder<unknown>): RawBuilder<unknown> {
  return sql`(
    select percentile_disc(0.5) within group (order by ${PEERS_OF_PART}) as peers
      from (select components from node_heartbeats
             where node_id = n.id and received_at ${when} order by received_at desc limit 4) h,
           jsonb_array_elements(h.components) as part)`;
}
