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
