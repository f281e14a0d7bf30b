import { ROTATION_STATES, type SyncFacts } from '@hoodcloud/domain/node/rotation';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { isDrainHook, type VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson, storableText } from '../db/storable-json.ts';

interface ReportedRotation {
  readonly nodeId: string;
  readonly state: string;
  readonly reason: string;
}

/** Stores what readiness endpoints answer. @param reports at most one for each node */
export async function storeRotations(db: Db, reports: readonly ReportedRotation[]): Promise<void> {
  const rows = reports
    .filter(({ state }) => ROTATION_STATES.some((known) => known === state))
    .map(({ nodeId, state, reason }) => ({ node_id: nodeId, state, reason: storableText(reason, 200) }));
  if (rows.length === 0) return;
  await sql`
    insert into node_rotations as r (node_id, state, reason)
    select * from jsonb_to_recordset(${storableJson(rows)}::jsonb) as h(node_id uuid, state text, reason text) order by 1
    on conflict (node_id) do update
       set state = excluded.state, reason = excluded.reason, reported_at = excluded.reported_at,
           since = case when r.state = excluded.state then r.since else excluded.since end`.execute(db);
}

/** By node id, as of its latest heartbeat. The node's row will not do, because it calls a node of a halted chain stalled. */
export async function loadSyncFacts(db: Db, nodeIds: readonly string[]): Promise<Map<string, SyncFacts>> {
  const { rows } = await sql<SyncFacts & { id: string }>`
    select n.id, coalesce(h.judged ->> 'application_health', 'unknown') as "applicationHealth",
           coalesce(h.judged ->> 'sync_status', 'unknown') as "syncStatus", n.height,
           n.application_health = 'unknown' and coalesce(h.judged ->> 'error' ~ 'timed out after|connection refused', false)
             and n.height_grew_at < n.last_heartbeat_at - interval '2 seconds'
             and exists (select from nodes other
                          where other.chain_profile_id = n.chain_profile_id and other.sync_status = 'synced'
                            and other.height > n.height and other.height_grew_at > n.height_grew_at) as "isHung",
           extract(epoch from n.last_heartbeat_at - n.height_grew_at)::float8 * 1000 as "stillForMs",
           extract(epoch from n.last_heartbeat_at - c.grew_at)::float8 * 1000 as "chainStillForMs",
           c.best_height as "chainHeight", c.block_interval_ms as "blockIntervalMs"
      from nodes n left join chain_heights c using (chain_profile_id)
      left join lateral (select judged from node_heartbeats where node_id = n.id order by received_at desc limit 1) h on true
     where n.id = any(${nodeIds}::uuid[])`.execute(db);
  return new Map(rows.map((row) => [row.id, row]));
}

/**
 * Finds the nodes that are missing from their pools after a drain. One in maintenance is counted by its rollout's own
 * limits. One that was lost long before this rollout does not hold it, nor does one whose endpoint was turned off.
 */
export async function loadAwaitedInRotation(
  db: Db,
  rollout: { readonly chain_profile_id: string; readonly created_at: Date; readonly hooks?: unknown },
  nodeIds: readonly string[],
): Promise<Pick<RolloutSnapshot, 'awaitedInRotation'>> {
  const isCurrent = sql`r.reported_at > n.last_heartbeat_at - interval '1 minute'`;
  const { rows: missing } = await sql<{ type: string; nodeId: string; why: string; since: number }>`
    select distinct on (n.node_type) n.node_type as type, n.id as "nodeId", r.reason as why,
           extract(epoch from r.since)::float8 * 1000 as since
      from node_rotations r join nodes n on n.id = r.node_id
     where r.state = 'returning' and ${isCurrent} and r.since > ${rollout.created_at}::timestamptz - interval '1 hour'
       and n.chain_profile_id = ${rollout.chain_profile_id} and n.removed_at is null
       and n.state not in ('maintenance', 'terminated')
     order by n.node_type, r.since`.execute(db);
  if (missing.length === 0) return {};
  const hooks = (rollout.hooks ?? []) as readonly VendorHook[];
  // A node that is drained by hooks reports only while it is out.
  const drainsByHook = hooks.some((hook) => isDrainHook(hook, hooks));
  const { rows: serving } = await sql<{ id: string; type: string }>`
    select n.id, n.node_type as type from nodes n left join node_rotations r on n.id = r.node_id and ${isCurrent}
     where n.id = any(${nodeIds}::uuid[]) and coalesce(r.state = 'in', ${drainsByHook} and n.state <> 'down')`.execute(
    db,
  );
  const pairs = missing.flatMap(({ type, ...node }) =>
    serving.filter((one) => one.type === type).map(({ id }) => [id, node] as const),
  );
  return { awaitedInRotation: new Map(pairs) };
}
