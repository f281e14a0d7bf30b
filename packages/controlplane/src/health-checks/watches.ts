import type { WatchVerdict } from '@hoodcloud/domain/health/upgrade-watch';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';

/**
 * Whether a later attempt has started on the node of the check `v`, which is then judged by that attempt. An armed
 * host starts one by itself, which a paused or canceled fork never takes up.
 */
export const HAS_LATER_ATTEMPT: RawBuilder<boolean> = sql<boolean>`exists (
  select from rollout_nodes later where later.node_id = v.node_id and (later.started_at > v.ended_at
    or later.started_at is null and later.stage_state = 'activated' and later.stage_changed_at > v.ended_at))`;

/**
 * Records what the watch after a passed check has found, or that the node is well again. A regression ends the watch,
 * and so does a change by hand.
 * @returns false if that was already recorded
 */
export async function noteWatch(tx: Db, id: string, verdict: WatchVerdict): Promise<boolean> {
  const stored = 'reason' in verdict ? storableJson(verdict.reason) : null;
  const hasRegressed = verdict.kind === 'regressed';
  const isOver = hasRegressed || verdict.kind === 'changed_by_hand';
  const { numAffectedRows } = await sql`
    update health_validations
       set watch_reason = ${stored}::jsonb, regressed_at = case when ${hasRegressed} then clock_timestamp() end,
           watch_until = case when not ${isOver} then watch_until end
     where id = ${id} and watch_until is not null
       and (${isOver} or watch_reason is distinct from ${stored}::jsonb)`.execute(tx);
  return Boolean(numAffectedRows);
}

/**
 * Ends the watches whose time is up. Those of a rollout that may still upgrade further nodes go on.
 * @returns the rollouts that were waiting for one of them
 */
export async function endWatches(tx: Db, now: Date): Promise<string[]> {
  const { rows } = await sql<{ rollout_id: string }>`
    with over as (
      select v.id, v.rollout_id, v.watch_reason is not null and o.status in ('running', 'paused') as awaited
        from health_validations v join rollouts o on o.id = v.rollout_id
       where v.watch_until is not null
         and (v.watch_until < ${now} and o.status not in ('running', 'paused') or ${HAS_LATER_ATTEMPT})
    ), ended as (
      update health_validations set watch_until = null, watch_reason = null where id = any(array(select id from over))
    )
    select distinct rollout_id from over where awaited`.execute(tx);
  return rows.map(({ rollout_id }) => rollout_id);
}
