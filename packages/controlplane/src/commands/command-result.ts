import { toJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import {
  type AgentOperation,
  isOfAttempt,
  type OperationOutcome,
  type StagingOperation,
} from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';
import { completeActivity } from '../temporal/temporal-outbox.ts';

export const OUTCOMES: Readonly<Record<Outcome, OperationOutcome | null>> = {
  [Outcome.UNSPECIFIED]: null,
  [Outcome.COMPLETED]: 'completed',
  [Outcome.ROLLED_BACK]: 'rolled_back',
  [Outcome.FAILED_ROLLBACK]: 'failed_rollback',
  [Outcome.REFUSED]: 'refused',
};

/** Ends a command that was reopened with the result that came while it was expired. */
export async function applyLateResult(
  tx: Db,
  command: Parameters<typeof endCommand>[1],
  result: CommandResult,
): Promise<void> {
  const outcome = OUTCOMES[result.outcome];
  if (outcome) await endCommand(tx, command, outcome, result);
  await tx.updateTable('agent_commands').set({ late_result: null }).where('id', '=', command.id).execute();
}

export async function endCommand(
  tx: Db,
  command: {
    id: string;
    workflow_id: string;
    operation: AgentOperation | StagingOperation;
    heartbeat_timeout_ms: number | null;
  },
  outcome: OperationOutcome,
  result: CommandResult,
): Promise<void> {
  await tx
    .updateTable('agent_commands')
    .set({
      status: outcome === 'completed' ? 'completed' : 'failed',
      outcome,
      result: resultJson(result),
      acknowledged_at: sql<Date>`coalesce(acknowledged_at, clock_timestamp())`,
      // Heartbeats are fresh only after this moment, so do not use the transaction's start time.
      ended_at: sql<Date>`clock_timestamp()`,
    })
    .where('id', '=', command.id)
    .execute();
  if (command.heartbeat_timeout_ms === null) return; // a confirmation that nobody waits for
  // no workflow waits for staging: the staging loop reads its rows
  if (isOfAttempt(command.operation)) await completeActivity(tx, command.workflow_id, command.id);
}

export async function keepLate(tx: Db, commandId: string, result: CommandResult): Promise<void> {
  await tx
    .updateTable('agent_commands')
    .set({ late_result: resultJson(result) })
    .where('id', '=', commandId)
    .where('late_result', 'is', null)
    .execute();
}

/** Keeps what the agent reports after a failed rollback. Its latest result counts, and is yet to be read. */
export async function keepSecond(tx: Db, commandId: string, result: CommandResult): Promise<void> {
  await tx
    .updateTable('agent_commands')
    .set({ late_result: resultJson(result), result_taken_at: null })
    .where('id', '=', commandId)
    .execute();
}

/** CommandResult as JSON with the protobuf field names, including empty fields. */
function resultJson(result: CommandResult) {
  const value = toJson(CommandResultSchema, result, { useProtoFieldName: true, alwaysEmitImplicit: true });
  return sql<unknown>`${storableJson(value)}::jsonb`;
}
