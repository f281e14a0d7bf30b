import { MIN_SCHEDULE_TO_CLOSE_MS } from '@hoodcloud/domain/attempt/activity-timeouts';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { AGENT_OPERATIONS } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import { applyLateResult } from '../../commands/command-result.ts';
import type { Db } from '../../db/database.ts';
import { json } from '../../db/json.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { type AgentCommandRow, attemptIdOf, findCommand, resultOf } from '../store/attempt-rows.ts';
import { restateSkipped, transitionRolloutNode } from '../store/rollout-node-transition.ts';
import type { RolloutNodeRow } from '../store/rollout-row.ts';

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
    .whereRef('n.last_heartbeat_at', '>', 'r.ended_at')
    .where(sql<boolean>`not exists (
      select from agent_commands c
       where c.attempt_id = r.rollout_id || '.' || r.node_id || '.' || r.attempt_count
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
  if (result === null || (neverStarted && row.attempt_direction === 'upgrade')) {
    // Without a result, retention has removed the attempt's rows; the heartbeats still name what the node runs.
    const why = reason(result === null ? 'agent_unreachable' : 'attempt_not_started');
    await restateSkipped(tx, ref, why, ACTOR);
    return false;
  }
  const change = { ...ref, from: 'skipped', to: 'in_progress', actor: ACTOR } as const;
  await transitionRolloutNode(tx, { ...change, reason: reason('attempt_resumed') });
  await tx.updateTable('rollout_nodes').set({ started_at: row.started_at }).where('id', '=', row.id).execute();
  await reopenCommand(tx, ref);
  await reopenValidation(tx, ref);
  return true;
}

async function reopenCommand(tx: Db, ref: AttemptRef): Promise<void> {
  const command: AgentCommandRow | undefined = await tx
    .updateTable('agent_commands')
    .set({
      status: 'pending',
      ended_at: null,
      result_taken_at: null,
      deadline_at: sql<Date>`clock_timestamp() + make_interval(secs => ${MIN_SCHEDULE_TO_CLOSE_MS / 1000})`,
    })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('operation', 'in', AGENT_OPERATIONS)
    .where('status', '=', 'expired')
    .returningAll()
    .executeTakeFirst();
  const late = resultOf({ result: command?.late_result });
  if (command && late) await applyLateResult(tx, command, late);
}

/** Restarts the check, so that the time in which the node was unreachable does not count against it. */
async function reopenValidation(tx: Db, ref: AttemptRef): Promise<void> {
  await tx
    .updateTable('health_validations')
    .set({
      status: 'open',
      reasons: json([]),
      stalled_at: null,
      since: sql<Date>`clock_timestamp()`,
      ended_at: null,
      result_taken_at: null,
    })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where(sql<boolean>`reasons -> 0 ->> 'code' = 'outcome_unknown'`)
    .execute();
}
