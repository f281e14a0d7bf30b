import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import { recountRollout } from './recount-rollout.ts';
import { skipNodes } from './rollout-node-transition.ts';
import { followersOf, type RolloutRow } from './rollout-row.ts';

/**
 * Records on a leader's rows which components change on each host. Where its own does not, it has nothing to stage.
 * @param rolloutIds by node id
 */
export async function writeHostRollouts(
  db: Db,
  leaderId: string,
  rolloutIds: ReadonlyMap<string, readonly string[]>,
): Promise<void> {
  const hosts = [...rolloutIds].map(([node_id, ids]) => ({ node_id, ids }));
  await sql`
    update rollout_nodes r
       set host_rollout_ids = h.ids,
           stage_state = case when o.stage and r.status = 'pending' and o.id <> all(h.ids) then 'staged' else r.stage_state end
      from jsonb_to_recordset(${json(hosts)}) as h(node_id uuid, ids uuid[]), rollouts o
     where o.id = ${leaderId} and r.rollout_id = o.id and r.node_id = h.node_id`.execute(db);
}

/** Skips the followers' rows on hosts that the leader is done with, and updates their counters. Idempotent. */
export async function settleFollowers(db: Db, leader: RolloutRow): Promise<void> {
  for (const follower of await followersOf(db, leader)) {
    const { rows } = await sql<Reason & { node_id: string }>`
      select own.node_id, host.status_reason as code, host.status_reason_params as params
        from rollout_nodes own join rollout_nodes host on host.rollout_id = ${leader.id} and host.node_id = own.node_id
       where own.rollout_id = ${follower.id} and own.status = 'pending' and host.status in ('skipped', 'failed')
         and host.status_reason <> 'retry_by_operator'`.execute(db);
    // A follower that never began has no attempt whose outcome could be unknown.
    const own = (why: Reason): Reason =>
      why.code === 'outcome_unknown' ? { code: 'attempt_not_started', params: {} } : why;
    await skipNodes(db, follower.id, new Map(rows.map(({ node_id, ...why }) => [node_id, own(why)])));
    await recountRollout(db, follower);
  }
}
