import type { DataRestore } from '@hoodcloud/domain/release/rollback-risk';
import { NOT_UNDONE } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { CHANGED_BY } from './newer-rollouts.ts';
import type { RolloutRow } from './rollout-row.ts';

/** Whether the row with this alias may have left its node with the release, although it has failed. */
export function hasFailedWithRelease(alias: string): RawBuilder<boolean> {
  const row = sql.raw(alias);
  return sql`(${row}.status = 'failed'
    and (${row}.attempt_direction = 'rollback' or ${row}.status_reason = any(${NOT_UNDONE}::text[])))`;
}

/**
 * Requests a rollback attempt for every node that succeeded and that no newer rollout has changed since. In a group, a
 * node keeps this component while a later component is still not rolled back on it.
 * @param directions of the rows to include; a succeeded row with `rollback` was requested before, and perhaps skipped
 */
export async function requestRollbacks(
  tx: Db,
  rollout: RolloutRow,
  directions: readonly RolloutDirection[],
): Promise<void> {
  // An agent that returns too late undoes its upgrade, and the row does not show that.
  const isStuck = sql`${hasFailedWithRelease('later')} and later.status_reason <> 'agent_unreachable'`;
  await sql`
    update rollout_nodes as mine
       set requested_attempt = attempt_count + 1, attempt_direction = 'rollback', offered_at = null, updated_at = now()
     where rollout_id = ${rollout.id} and status = 'succeeded' and attempt_direction = any(${directions}::text[])
       and ${CHANGED_BY} is null
       and not exists (select 1 from rollouts r join rollout_nodes later on later.rollout_id = r.id
                        where r.group_id = ${rollout.group_id} and r.component_index > ${rollout.component_index}
                          and r.leader_id is null and r.direction = 'rollback' and later.node_id = mine.node_id
                          and (later.status in ('succeeded', 'in_progress', 'validating')
                               or later.status_reason = 'outcome_unknown' or ${isStuck}))`.execute(tx);
}

/** Records, by row id, whether the next rollback attempt restores the node's checkpoint. */
export async function writeRestores(
  tx: Db,
  rows: readonly { readonly id: string; readonly restore: DataRestore }[],
): Promise<void> {
  await sql`
    update rollout_nodes r set rollback_restore = given.restore
      from unnest(${rows.map(({ id }) => id)}::uuid[], ${rows.map(({ restore }) => restore)}::text[]) given (id, restore)
     where r.id = given.id`.execute(tx);
}
