import type { RolloutMetrics } from '@hoodcloud/contracts/http/rollout-history';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { timestampOrNull } from '../../http/views.ts';
import { chartIntervals } from '../../nodes/node-metrics.ts';
import { PEERS_OF_PART } from '../../nodes/node-readings.ts';
import { compareMemory } from './rollout-memory.ts';

/** It bounds the work at 2,880 index lookups, for any number of nodes and any duration. */
const NODES_PER_GROUP = 12;
/** How much is shown before the first attempt and after the last. */
const MARGIN_MS = 10 * 60_000;

type Series = RolloutMetrics['series'][number];
type Row = Omit<Series, 'started_at'> & { readonly started_at: Date | null };

/** Height and peers around the rollout's attempts, from the heartbeats that retention has kept. */
export async function findRolloutMetrics(db: Db, rolloutId: string, now: Date): Promise<RolloutMetrics> {
  const { first, last, open } = await db
    .selectFrom('rollout_nodes')
    .select([
      sql<Date | null>`min(started_at)`.as('first'),
      sql<Date | null>`max(ended_at) filter (where started_at is not null)`.as('last'),
      sql<boolean>`bool_or(status in ('pending', 'in_progress', 'validating'))`.as('open'),
    ])
    .where('rollout_id', '=', rolloutId)
    .executeTakeFirstOrThrow();
  if (first === null) return { times: [], series: [] };
  const from = first.getTime() - MARGIN_MS;
  const to = open || last === null ? now.getTime() : Math.min(now.getTime(), last.getTime() + MARGIN_MS);
  const { times, stepMs } = chartIntervals(from, to);
  const { rows } = await seriesQuery(rolloutId, times, stepMs).execute(db);
  const memory = await compareMemory(db, rolloutId, first, now);
  return { times, memory, series: rows.map((row) => ({ ...row, started_at: timestampOrNull(row.started_at) })) };
}

function seriesQuery(rolloutId: string, times: readonly string[], stepMs: number) {
  const median = (column: string) => sql`percentile_cont(0.5) within group (order by ${sql.ref(column)})`;
  const beforeAndAfter = (column: string, table: string) => sql`
    (select jsonb_build_object('before', ${median(column)} filter (where period = 'before'),
                               'after', ${median(column)} filter (where period = 'after'))
       from ${sql.table(table)} x where x.grp = g.grp)`;
  return sql<Row>`
    with members as (
      select node_id, started_at, ended_at, case when batch_index = 0 then 'first_batch' else 'rest' end as grp,
             ntile(${NODES_PER_GROUP}) over (partition by batch_index = 0 order by batch_index, node_id) as tile
        from rollout_nodes
       where rollout_id = ${rolloutId} and batch_index >= 0 and (status <> 'skipped' or started_at is not null)),
    sample as materialized (select distinct on (grp, tile) * from members order by grp, tile, node_id),
    readings as materialized (
      select s.grp, s.node_id, t.at, h.received_at, (h.judged ->> 'height')::float8 as height,
             (select ${PEERS_OF_PART} from jsonb_array_elements(h.components) as part
               where part ->> 'binary_name' = (select binary_name from rollouts where id = ${rolloutId})
               limit 1) as peers,
             case when h.received_at > s.ended_at then 'after'
                  when h.received_at < coalesce(s.started_at, 'infinity') then 'before' end as period
        from sample s cross join unnest(${[...times]}::timestamptz[]) as t(at)
        left join lateral (
          select received_at, components, judged from node_heartbeats
           where node_id = s.node_id and received_at <= t.at
             and received_at > t.at - make_interval(secs => ${stepMs / 1000})
           order by received_at desc limit 1) h on true),
    points as (select grp, at, ${median('height')} as height, ${median('peers')} as peers from readings group by grp, at),
    rates as (
      select grp, period, regr_slope(height, extract(epoch from received_at)::float8) * 60 as rate
        from readings group by grp, period, node_id)
    select g.grp as "group", g.nodes, g.sampled_nodes, g.started_at,
           (select jsonb_agg(height order by at) from points p where p.grp = g.grp) as height,
           (select jsonb_agg(peers order by at) from points p where p.grp = g.grp) as peers,
           ${beforeAndAfter('rate', 'rates')} as blocks_per_minute,
           ${beforeAndAfter('peers', 'readings')} as median_peers
      from (select grp, count(*)::int as nodes, max(tile) as sampled_nodes, min(started_at) as started_at
              from members group by grp) g
     order by g.grp`;
}
