import { type CommandResult, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import type { Arming, StageGoal, StageState } from '@hoodcloud/domain/fork/staging';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { RolloutNodeRow } from './rollout-row.ts';

export function armingOf(row: RolloutNodeRow): Arming {
  return { stageState: row.stage_state, stageGoal: row.stage_goal, stageErrorPermanent: row.stage_error_permanent };
}

/**
 * Handles an unsolicited result: an armed agent swapped on its own, or its node halted for another plan. Wakes the
 * rollout, whose UPGRADE command the agent then answers with the same result.
 * @returns whether the result belongs to a staged or armed attempt on this node
 */
export async function noteUnsolicitedResult(tx: Db, nodeId: string, result: CommandResult): Promise<boolean> {
  const swapped = result.operation === Operation.UPGRADE;
  if (!swapped && result.operation !== Operation.STAGE) return false;
  const { rows } = await sql<{ rollout_id: string }>`
    update rollout_nodes
       set stage_state = ${swapped ? sql`'activated'` : sql`stage_state`},
           stage_error = ${result.errorMessage || null}, stage_changed_at = clock_timestamp(), updated_at = now()
     where node_id = ${nodeId} and stage_state in ('staged', 'armed')
       and (status = 'pending' or status = 'skipped' and status_reason in ('stopped_before_fork', 'retry_by_operator'))
       and rollout_id || '.' || node_id || '.' || (attempt_count + 1) = ${result.attemptId}
    returning rollout_id`.execute(tx);
  for (const { rollout_id } of rows) await wakeRollout(tx, rollout_id);
  return rows.length > 0;
}

/** The row update for a result. Without `state`, the state is unchanged and the command is sent again. */
export interface StageResult {
  readonly state?: StageState;
  /** Set when the command for this goal could not be sent. */
  readonly goal?: StageGoal;
  readonly error: string | null;
  readonly permanent?: boolean;
}

export async function writeStageResult(
  tx: Db,
  rowId: string,
  { goal, state, error, permanent = false }: StageResult,
): Promise<void> {
  await tx
    .updateTable('rollout_nodes')
    .set({
      ...(goal && { stage_goal: goal }),
      ...(state && { stage_state: state }),
      ...(state === 'armed' && { was_armed: true }),
      stage_error: error,
      stage_error_permanent: permanent,
      stage_changed_at: sql<Date>`clock_timestamp()`,
      updated_at: sql<Date>`now()`,
    })
    .where('id', '=', rowId)
    .execute();
}

/** Records that the host has another rollout's release instead, and that rollout now answers for its halt height. */
export async function noteReplaced(tx: Db, rowId: string, note: string): Promise<void> {
  await writeStageResult(tx, rowId, { goal: 'unstaged', state: 'unstaged', error: note });
  await tx.updateTable('rollout_nodes').set({ was_armed: false }).where('id', '=', rowId).execute();
}

/** Says why a node's command is held back, without changing its state. @param permanent only a person can end the wait */
export async function noteStageWait(tx: Db, rowId: string, why: string | null, permanent: boolean): Promise<void> {
  await tx
    .updateTable('rollout_nodes')
    .set({ stage_error: why, stage_error_permanent: permanent, updated_at: sql<Date>`now()` })
    .where('id', '=', rowId)
    .execute();
}

/** Makes the renewal of an armed node due at once. */
export async function renewStaging(tx: Db, rowId: string): Promise<void> {
  await tx.updateTable('rollout_nodes').set({ stage_changed_at: null }).where('id', '=', rowId).execute();
}

/** Records the staging command that was last sent to a node. */
export async function noteStageCommand(
  tx: Db,
  row: { readonly id: string; readonly stage_state: StageState | null },
  goal: StageGoal,
  commandId: string,
): Promise<void> {
  await tx
    .updateTable('rollout_nodes')
    .set({ stage_goal: goal, stage_command_id: commandId, stage_state: row.stage_state ?? 'staging' })
    .set({ stage_changed_at: sql<Date>`clock_timestamp()` })
    .where('id', '=', row.id)
    .execute();
}

/**
 * Makes the staging of pending nodes that are not ready due at once. This is how a permanent error is retried.
 * @param nodeId only this node; all when left out
 * @returns whether there was such a node
 */
export async function stageAgain(tx: Db, rolloutId: string, nodeId?: string): Promise<boolean> {
  const notReady = tx
    .updateTable('rollout_nodes')
    .set({ stage_error_permanent: false, stage_changed_at: null })
    .where('rollout_id', '=', rolloutId)
    .where('status', '=', 'pending')
    .where('stage_state', '=', 'not_ready');
  const asked = nodeId === undefined ? notReady : notReady.where('node_id', '=', nodeId);
  return (await asked.executeTakeFirst()).numUpdatedRows > 0;
}
