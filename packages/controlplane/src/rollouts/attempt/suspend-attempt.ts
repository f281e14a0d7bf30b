import { maySwapByItself } from '@hoodcloud/domain/fork/staging';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { AGENT_OPERATIONS } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import { OPEN_COMMAND_STATUSES } from '../../commands/command-store.ts';
import type { Db } from '../../db/database.ts';
import { json } from '../../db/json.ts';
import { leaveMaintenance } from '../../nodes/node-transition.ts';
import { completeActivity } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { attemptIdOf } from '../store/attempt-rows.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRolloutNode, type RolloutNodeRow } from '../store/rollout-row.ts';
import { failOfflineRollback } from './offline-rollback.ts';

/** What the workflow of an attempt was waiting for. */
interface Wait {
  readonly id: string;
  readonly workflow_id: string;
  /** No gateway has sent the upgrade command, so the host cannot have acted on it. */
  readonly undelivered: boolean;
}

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
  const wait = (await closeCommand(tx, ref)) ?? (await closeValidation(tx, ref));
  if (!wait) return false;
  await completeActivity(tx, wait.workflow_id, wait.id);
  const why = await endRow(tx, ref, row, { wait, cause, actor });
  await leaveMaintenance(tx, { ...node, reason: why, actor, to: 'down' });
  return true;
}

async function endRow(
  tx: Db,
  ref: AttemptRef,
  row: RolloutNodeRow,
  { wait, cause, actor }: { readonly wait: Wait; readonly cause: Reason; readonly actor: string },
): Promise<Reason> {
  const isUntouched = wait.undelivered && !maySwapByItself(row.stage_state);
  if (isUntouched && row.attempt_direction === 'rollback') return failOfflineRollback(tx, ref);
  const why = isUntouched ? reason('attempt_not_started') : reason('outcome_unknown', { cause: messageOf(cause) });
  await transitionRolloutNode(tx, { ...ref, from: row.status, to: 'skipped', reason: why, actor });
  return why;
}

/** A confirmation that is not awaited has no heartbeat timeout; its attempt finishes without the agent. */
async function closeCommand(tx: Db, ref: AttemptRef): Promise<Wait | undefined> {
  return tx
    .updateTable('agent_commands')
    .set({ status: 'expired', ended_at: sql<Date>`clock_timestamp()` })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('operation', 'in', AGENT_OPERATIONS)
    .where('status', 'in', OPEN_COMMAND_STATUSES)
    .where('heartbeat_timeout_ms', 'is not', null)
    .returning(['id', 'workflow_id', sql<boolean>`operation = 'UPGRADE' and deliveries = 0`.as('undelivered')])
    .executeTakeFirst();
}

/** The reason lets `resumeAttempt` distinguish this from a real health check failure. */
async function closeValidation(tx: Db, ref: AttemptRef): Promise<Wait | undefined> {
  const reasons = json([reason('outcome_unknown', { cause: 'The health check starts again then.' })]);
  return tx
    .updateTable('health_validations')
    .set({ status: 'failed', reasons, ended_at: sql<Date>`clock_timestamp()` })
    .where('attempt_id', '=', attemptIdOf(ref))
    .where('status', '=', 'open')
    .returning(['id', 'workflow_id', sql<boolean>`false`.as('undelivered')])
    .executeTakeFirst();
}
