import type { NodeMetrics } from '@hoodcloud/contracts/http/node-monitoring';
import type { NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { timestamp } from '../http/views.ts';
import { OFFLINE_AFTER_MS } from './liveness.ts';
import { PEERS_OF_PART } from './node-readings.ts';

const MOST_INTERVALS = 120;
/** Longer than the longest heartbeat interval, so that a gap means that a node did not report. */
const SHORTEST_INTERVAL_MS = 15_000;

type Readings = NonNullable<NodeDetail['readings']>;
type LatestReadings = Pick<NodeDetail, 'readings' | 'unmet_rules'>;

/** Of the stored heartbeat `h`. */
const READINGS = sql`(
  select coalesce(jsonb_agg(jsonb_build_object('binary_name', part ->> 'binary_name', 'peers', ${PEERS_OF_PART},
                                               'memory_bytes', (part ->> 'memory_bytes')::float8)), '[]')
    from jsonb_array_elements(h.components) as part)`;

/** Divides a period, in epoch milliseconds, into the intervals of a chart. `times` are their ends. */
export function chartIntervals(from: number, to: number): { times: string[]; stepMs: number } {
  const stepMs = Math.max(SHORTEST_INTERVAL_MS, Math.ceil((to - from) / MOST_INTERVALS));
  const length = Math.max(1, Math.floor((to - from) / stepMs));
  return {
    stepMs,
    times: Array.from({ length }, (_, index) => timestamp(new Date(to - (length - 1 - index) * stepMs))),
  };
}

/** The lag in heartbeat `h` of node `n`. A node that is alone sets its chain's height, so its 0 would prove nothing. */
function comparedLag(since: Date): RawBuilder<number | null> {
  return sql`
    case when h.lag > 0 or n.reference_height is not null or (
           select true from nodes other
            where other.chain_profile_id = n.chain_profile_id and other.id <> n.id
              and other.height is not null and other.last_heartbeat_at > ${since}
            order by other.name limit 1)
         then h.lag end`;
}

/** By node id: the lag at its last heartbeat. Offline nodes are absent. */
export async function lagsOf(db: Db, nodeIds: readonly string[], now: Date): Promise<Map<string, number | null>> {
  const since = new Date(now.getTime() - OFFLINE_AFTER_MS);
  const { rows } = await sql<{ id: string; lag: number | null }>`
    select n.id, ${comparedLag(since)} as lag
      from nodes n, lateral (select lag from node_heartbeats where node_id = n.id order by received_at desc limit 1) h
     where n.id = any(${[...nodeIds]}::uuid[]) and n.last_heartbeat_at > ${since}`.execute(db);
  return new Map(rows.map(({ id, lag }) => [id, lag]));
}

/** Peers, memory and unmet health rules at the last heartbeat; nothing for an offline node. */
export async function latestReadings(db: Db, { id, online }: NodeView): Promise<LatestReadings> {
  const none = { readings: [], unmet_rules: [] };
  if (!online) return none;
  const { rows } = await sql<LatestReadings>`
    select ${READINGS} as readings, coalesce(h.judged -> 'unmet', '[]') as unmet_rules
      from (select components, judged from node_heartbeats
             where node_id = ${id} order by received_at desc limit 1) h`.execute(db);
  return rows[0] ?? none;
}

/** A node's recent past, from the heartbeats that retention has kept. It takes one index lookup for each interval. */
export async function findNodeMetrics(db: Db, nodeId: string, minutes: number, now: Date): Promise<NodeMetrics> {
  const from = now.getTime() - minutes * 60_000;
  const { times, stepMs } = chartIntervals(from, now.getTime());
  const { rows } = await sql<{ height: number | null; lag: number | null; readings: Readings }>`
    select (h.judged ->> 'height')::float8 as height, ${comparedLag(new Date(from))} as lag, ${READINGS} as readings
      from nodes n cross join unnest(${times}::timestamptz[]) as t(at)
      left join lateral (
        select components, judged, lag from node_heartbeats
         where node_id = n.id and received_at <= t.at and received_at > t.at - make_interval(secs => ${stepMs / 1000})
         order by received_at desc limit 1) h on true
     where n.id = ${nodeId}
     order by t.at`.execute(db);
  const names = new Set(rows.flatMap(({ readings }) => readings.map(({ binary_name }) => binary_name)));
  const components = [...names].sort().map((binary_name) => {
    const own = rows.map(({ readings }) => readings.find((one) => one.binary_name === binary_name));
    return {
      binary_name,
      peers: own.map((one) => one?.peers ?? null),
      memory_bytes: own.map((one) => one?.memory_bytes ?? null),
    };
  });
  return { times, height: rows.map(({ height }) => height), lag_blocks: rows.map(({ lag }) => lag), components };
}
