import { type RawBuilder, sql } from 'kysely';

/** Spec `ProfileUpgradeDefault`. */
const SHORTEST_MS = 30_000;
/** The total for all waiting activities, since each heartbeat is a write in Temporal. */
export const HEARTBEATS_PER_SECOND = 50;
/** An activity is heartbeated every third of its timeout. */
export const BEATS_PER_TIMEOUT = 3;

/**
 * The heartbeat timeout in milliseconds for an activity that starts waiting now: 30 s, or more with thousands of nodes.
 * It is based on how many nodes running rollouts may have in flight, not on the current number, because the first node
 * of a large batch keeps its timeout while the others start.
 */
export function heartbeatTimeoutMs(): RawBuilder<number> {
  const batch = sql`case when strategy <> 'all_at_once' and batch_order is null then greatest(batch_size, canary_size) end`;
  const msPerNode = (1000 * BEATS_PER_TIMEOUT) / HEARTBEATS_PER_SECOND;
  return sql`(
    select greatest(${sql.lit(SHORTEST_MS)}, sum(least(total_nodes, max_in_flight, ${batch})) * ${sql.lit(msPerNode)})
      from rollouts where status = 'running')`;
}

export const EVERY_MS = 2_000;

/** Per run, for commands and health checks each: twice the due rate, to drain a backlog without flooding Temporal. */
export const MOST_PER_RUN = (2 * HEARTBEATS_PER_SECOND * EVERY_MS) / 1000;

export const DUE_AT = sql<Date>`coalesce(heartbeat_forwarded_at, created_at)
  + heartbeat_timeout_ms / ${sql.lit(BEATS_PER_TIMEOUT)} * interval '1 millisecond'`;

export const NOW = sql<Date>`now()`;

/** What the Temporal UI shows for a waiting activity (spec "Monitoring Progress"). */
export interface HeartbeatDetails {
  readonly action_index: number | null;
  readonly action_name: string | null;
  readonly progress_pct: number | null;
}

export interface OpenActivity {
  readonly workflowId: string;
  readonly activityId: string;
  readonly details: HeartbeatDetails | null;
}
