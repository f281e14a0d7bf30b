import { sql } from 'kysely';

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
