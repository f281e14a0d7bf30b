import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../../db/database.ts';

/**
 * The rows `newer`, of the rollouts `other`, with an attempt on the node and binary of the row `mine` since it ended.
 * Components that move host by host count as one binary.
 */
const NEWER = sql`
  from rollout_nodes newer join rollouts other on other.id = newer.rollout_id
 where newer.node_id = mine.node_id and newer.rollout_id <> mine.rollout_id
   and exists (select from rollouts own left join rollouts part on part.leader_id = own.leader_id
                where own.id = mine.rollout_id and other.binary_name in (own.binary_name, part.binary_name)
                  and (other.leader_id = own.leader_id) is not true)
   and newer.attempt_count > 0 and newer.started_at > coalesce(mine.ended_at, mine.started_at, mine.created_at)`;

/**
 * Whether `newer` has left the node as `mine` did: it was rolled back, it never changed the node, or someone has
 * repaired the host since. The rollback of an earlier upgrade does not count, because it went further back.
 */
const IS_UNDONE = sql`coalesce(case
  when newer.attempt_direction = 'rollback'
    then newer.status = 'rolled_back' and newer.upgrade_outcome_at > coalesce(mine.ended_at, mine.created_at)
  when newer.status = 'skipped' then newer.status_reason <> 'outcome_unknown'
  when newer.status = 'failed'
    then newer.upgrade_phase = 'ROLLED_BACK'
      or (newer.attempt_count = 1 and newer.status_reason = 'upgrade_refused')
      or exists (select from node_components c join nodes n on n.id = c.node_id
                  where c.node_id = newer.node_id and c.binary_name = other.binary_name and c.active
                    and c.installed_checksum = newer.previous_installed_checksum
                    and n.last_heartbeat_at > newer.ended_at)
  else newer.status = 'rolled_back' end, false)`;

/** The id of a newer rollout whose change to the node of the row `mine` still stands, or null. */
export const CHANGED_BY = changedBy(sql`false`);

function changedBy(isIgnored: RawBuilder<unknown>): RawBuilder<string | null> {
  return sql`(select other.id ${NEWER} and not ${IS_UNDONE} and not (${isIgnored})
    order by newer.started_at desc limit 1)`;
}

/**
 * A newer rollout that must be rolled back or canceled before this one is; null when there is none. One that has only
 * left a node broken allows neither, so it keeps just that node from the rollback.
 */
export async function newerRolloutOf(db: Db, rolloutId: string): Promise<string | null> {
  const { rows } = await sql<{ id: string }>`
    select found.id from rollout_nodes mine, lateral (
      select other.id, newer.started_at ${NEWER}
         and (newer.status in ('succeeded', 'in_progress', 'validating')
              or (other.status in ('running', 'paused') and not exists (
                    select from rollout_controls c where c.rollout_id = other.id and c.kind = 'cancel')))) found
     where mine.rollout_id = ${rolloutId} and mine.status = 'succeeded'
     order by found.started_at desc limit 1`.execute(db);
  return rows[0]?.id ?? null;
}

/**
 * A newer rollout of the same binary that has changed this node since; null when none has. The late rollback of an
 * earlier release is no reason to keep this one from a node that it has not tried yet.
 */
export async function newerRolloutOfNode(db: Db, rolloutId: string, nodeId: string): Promise<string | null> {
  const isLateRollback = sql`
    mine.attempt_count = 0 and newer.attempt_direction = 'rollback' and other.created_at < o.created_at`;
  const { rows } = await sql<{ id: string | null }>`
    select ${changedBy(isLateRollback)} as id
      from rollout_nodes mine join rollouts o on o.id = mine.rollout_id
     where mine.rollout_id = ${rolloutId} and mine.node_id = ${nodeId}`.execute(db);
  return rows[0]?.id ?? null;
}
