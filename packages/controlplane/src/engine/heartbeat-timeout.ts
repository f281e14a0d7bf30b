import { type RawBuilder, sql } from 'kysely';

/** Spec `ProfileUpgradeDefault`. */
const SHORTEST_MS = 30_000;
/** Of all waiting activities together: each heartbeat is a write in the engine. */
export const HEARTBEATS_PER_SECOND = 50;
/** An activity is heartbeated every third of its timeout. */
export const BEATS_PER_TIMEOUT = 3;

/**
 * Heartbeat timeout in milliseconds of an activity that begins to wait now: 30 s, longer when thousands are in flight.
 * By what running rollouts may have in flight, not by what they have: the first node of ten thousand keeps its timeout
 * while the others join it.
 */
export function heartbeatTimeoutMs(): RawBuilder<number> {
  const batch = sql`case when strategy <> 'all_at_once' and batch_order is null then greatest(batch_size, canary_size) end`;
  const msPerNode = (1000 * BEATS_PER_TIMEOUT) / HEARTBEATS_PER_SECOND;
  return sql`(
    select greatest(${sql.lit(SHORTEST_MS)}, sum(least(total_nodes, max_in_flight, ${batch})) * ${sql.lit(msPerNode)})
      from rollouts where status = 'running')`;
}
