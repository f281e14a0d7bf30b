import type { RolloutMetrics } from '@hoodcloud/contracts/http/rollout-history';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { OFFLINE_AFTER_MS } from '../../nodes/liveness.ts';

const NODES_PER_GROUP = 12;

type MemoryRow = NonNullable<RolloutMetrics['memory']>[number];

/**
 * The memory of upgraded nodes beside that of unchanged nodes of the same type, also those outside the rollout. A node
 * that was restarted for any other attempt since is neither.
 * @param began when the rollout's first attempt started
 */
export async function compareMemory(db: Db, rolloutId: string, began: Date, now: Date): Promise<MemoryRow[]> {
  const { rows } = await sql<MemoryRow>`
    with rollout as (select chain_profile_id, binary_name from rollouts where id = ${rolloutId}),
    latest as (
      select distinct on (a.node_id) a.node_id,
             a.rollout_id = ${rolloutId} and a.status = 'succeeded' and a.attempt_direction = 'upgrade' as is_upgraded
        from rollout join rollouts r using (chain_profile_id, binary_name) join rollout_nodes a on a.rollout_id = r.id
       where a.started_at >= ${began}
       order by a.node_id, a.started_at desc),
    groups as (
      select n.node_type, rollout.binary_name, latest.is_upgraded, count(*)::int as nodes,
             (array_agg(n.id order by n.id))[1:${sql.lit(NODES_PER_GROUP)}] as sample
        from rollout join nodes n using (chain_profile_id)
        join node_components c on c.node_id = n.id and c.binary_name = rollout.binary_name
        left join latest on latest.node_id = n.id
       where latest.is_upgraded is not false and n.removed_at is null
         and n.last_heartbeat_at > ${new Date(now.getTime() - OFFLINE_AFTER_MS)}
       group by 1, 2, 3),
    readings as materialized (
      select g.node_type, g.is_upgraded, g.nodes, ${memoryAt(began)} as earlier, ${memoryAt(now)} as later
        from groups g, unnest(g.sample) as s(id)
       where g.node_type in (select node_type from groups where is_upgraded))
    select node_type, case when is_upgraded then 'upgraded' else 'unchanged' end as "group", nodes,
           count(*)::int as sampled_nodes, percentile_cont(0.5) within group (order by earlier) as before_bytes,
           percentile_cont(0.5) within group (order by later) as now_bytes
      from readings where later is not null
     group by node_type, is_upgraded, nodes
     order by node_type, is_upgraded`.execute(db);
  return rows;
}

function memoryAt(time: Date): RawBuilder<number | null> {
  return sql`(
    select (part ->> 'memory_bytes')::float8
      from (select components from node_heartbeats where node_id = s.id and received_at <= ${time}
             order by received_at desc limit 1) h, jsonb_array_elements(h.components) as part
     where part ->> 'binary_name' = g.binary_name)`;
}
