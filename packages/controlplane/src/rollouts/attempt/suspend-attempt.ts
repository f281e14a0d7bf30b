import { maySwapByItself } from '@hoodcloud/domain/fork/staging';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { type AwaitedRow, closeCommand } from '../../commands/attempt-commands.ts';
import type { Db } from '../../db/database.ts';
import { closeValidation } from '../../health-checks/attempt-checks.ts';
import { leaveMaintenance } from '../../nodes/node-transition.ts';
import { completeActivity } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRolloutNode, type RolloutNodeRow } from '../store/rollout-row.ts';
import { armingOf } from '../store/staging-state.ts';
import { lockFollowerAttempts } from './host-attempt.ts';
import { failOfflineRollback } from './offline-rollback.ts';

/**
 * Stops waiting for an attempt whose agent is offline. The row becomes `skipped` with an unknown outcome, which keeps
 * every other attempt off the node until `resumeAttempt` has the agent's report.
 * @param cause the control that must not wait for the agent
 * @returns false when the attempt is not waiting for its agent: its workflow is between two steps, or has finished
 */
export async function suspendAttempt(
  tx: Db,
  node: Omit<AttemptRef, 'attempt'>,
  cause: Reason,
  actor: string,
): Promise<boolean> {
  const row = await lockRolloutNode(tx, node);
  if (row?.status !== 'in_progress' && row?.status !== 'validating') return false;
  const ref = { ...node, attempt: row.attempt_count };
  const followers = await lockFollowerAttempts(tx, row);
  const waits: AwaitedRow[] = [];
  for (const attempt of [{ ref }, ...followers]) {
    const closed = (await closeCommand(tx, attempt.ref)) ?? (await closeValidation(tx, attempt.ref));
    if (closed) waits.push(closed);
  }
  if (waits[0] === undefined) return false;
  for (const { workflow_id, id } of waits) await completeActivity(tx, workflow_id, id);
  // Once a follower has begun, an earlier component may have changed.
  const wait = { ...waits[0], undelivered: waits[0].undelivered && followers.length === 0 };
  for (const follower of followers) await endRow(tx, follower.ref, follower.row, { wait, cause, actor });
  const why = await endRow(tx, ref, row, { wait, cause, actor });
  await leaveMaintenance(tx, { ...node, reason: why, actor, to: 'down' });
  return true;
}

async function endRow(
  tx: Db,
  ref: AttemptRef,
  row: RolloutNodeRow,
  { wait, cause, actor }: { readonly wait: AwaitedRow; readonly cause: Reason; readonly actor: string },
): Promise<Reason> {
  const isUntouched = wait.undelivered && !maySwapByItself(armingOf(row));
  if (isUntouched && row.attempt_direction === 'rollback') return failOfflineRollback(tx, ref);
  const why = isUntouched ? reason('attempt_not_started') : reason('outcome_unknown', { cause: messageOf(cause) });
  await transitionRolloutNode(tx, { ...ref, from: row.status, to: 'skipped', reason: why, actor });
  return why;
}
