import type { PeerHeights } from '@hoodcloud/domain/health/health-input';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { OFFLINE_AFTER_MS } from '../nodes/liveness.ts';

/**
 * The heights that the online nodes of a rollout's chain report; null when none does. Including the node being checked
 * is harmless: it cannot be ahead of itself and does not count as untouched.
 */
export async function loadPeerHeights(db: Db, rolloutId: string, now: Date): Promise<PeerHeights | null> {
  const { rows } = await sql<PeerHeights>`
    select max(n.height) as "bestHeight", max(n.height) filter (where untouched) as "untouchedHeight",
           extract(epoch from max(n.height_grew_at) filter (where untouched))::float8 * 1000 as "untouchedGrewAt"
      from rollouts o
      join nodes n on n.chain_profile_id = o.chain_profile_id
      left join rollout_nodes rn on rn.rollout_id = o.id and rn.node_id = n.id
     cross join lateral (
        select coalesce(rn.attempt_count, 0) = 0 and n.application_health in ('ok', 'degraded') as untouched
      ) u
     where o.id = ${rolloutId} and n.height is not null
       and n.last_heartbeat_at > ${new Date(now.getTime() - OFFLINE_AFTER_MS)}
    having count(*) > 0`.execute(db);
  return rows[0] ?? null;
}
