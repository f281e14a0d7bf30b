import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { findCommand, reopenCommand, resultOf } from '../../commands/attempt-commands.ts';
import type { Db } from '../../db/database.ts';
import { reopenValidation } from '../../health-checks/attempt-checks.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { restoreStartTime } from '../store/node-rows.ts';
import { restateSkipped, transitionRolloutNode } from '../store/rollout-node-transition.ts';
import type { RolloutNodeRow } from '../store/rollout-row.ts';
import { lockFollowerAttempts } from './host-attempt.ts';

const ACTOR = 'system:rollout';

/**
 * Suspended attempts whose agent has reconnected. One that was suspended during its upgrade command also needs that
 * command's result, because an upgrade that had not started must not start after a cancel or a skip.
 */
export function selectResumable(db: Db) {
  return db
    .selectFrom('rollout_nodes as r')
    .innerJoin('nodes as n', 'n.id', 'r.node_id')
    .select(['r.rollout_id', 'r.node_id'])
    .where(sql<boolean>`r.status = 'skipped' and r.status_reason = 'outcome_unknown'`)
    .where('r.leader_attempt', 'is', null)
    .whereRef('n.last_heartbeat_at', '>', 'r.ended_at')
    .where(sql<boolean>`not exists (
      select from rollout_nodes part
        join agent_commands c on c.attempt_id = part.rollout_id || '.' || part.node_id || '.' || part.attempt_count
       where part.node_id = r.node_id and part.rollout_id = any(r.host_rollout_ids || r.rollout_id)
         and part.status_reason = 'outcome_unknown'
         and c.operation = 'UPGRADE' and c.status = 'expired' and c.late_result is null)`);
}

/**
 * Reopens a suspended attempt where it stopped, so that it finishes like any other: with the agent's result, a health
 * check, and an undo if that fails.
 * @param row locked, with an unknown outcome
 * @returns whether the attempt is in flight again
 */
export async function resumeAttempt(tx: Db, ref: AttemptRef, row: RolloutNodeRow): Promise<boolean> {
  if (ref.attempt !== row.attempt_count) return false;
  const isDue = await selectResumable(tx).where('r.id', '=', row.id).executeTakeFirst();
  if (!isDue) return false;
  await wakeRollout(tx, ref.rolloutId);
  const upgrade = await findCommand(tx, ref, 'UPGRADE');
  const result = resultOf({ result: upgrade?.result ?? upgrade?.late_result });
  const neverStarted = result?.errorCode === 'expired' && result.steps.length === 0;
  const followers = await lockFollowerAttempts(tx, row);
  if (followers.length === 0 && (result === null || (neverStarted && row.attempt_direction === 'upgrade'))) {
    // Without a result, retention has removed the attempt's rows; the heartbeats still name what the node runs.
    const why = reason(result === null ? 'agent_unreachable' : 'attempt_not_started');
    await restateSkipped(tx, ref, why, ACTOR);
    return false;
  }
  for (const attempt of [{ ref, row }, ...followers]) await reopen(tx, attempt.ref, attempt.row);
  return true;
}

async function reopen(tx: Db, ref: AttemptRef, row: RolloutNodeRow): Promise<void> {
  const change = { ...ref, from: 'skipped', to: 'in_progress', actor: ACTOR } as const;
  await transitionRolloutNode(tx, { ...change, reason: reason('attempt_resumed') });
  await restoreStartTime(tx, row);
  await reopenCommand(tx, ref);
  await reopenValidation(tx, ref);
}
