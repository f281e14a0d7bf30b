import { toJson } from '@bufbuild/protobuf';
import { type CommandResult, CommandResultSchema, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import {
  type AgentOperation,
  isOfAttempt,
  type OperationOutcome,
  type StagingOperation,
} from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';
import { completeActivity } from '../temporal/temporal-outbox.ts';
import { OPEN_COMMAND_STATUSES } from './command-store.ts';
import { BadMessageError } from './gateway-error.ts';
import { noteUnasked } from './unsolicited-result.ts';

/** How a result was handled. `unknown` means that the node has no such command, such as after a database restore. */
export type ResultFate = 'applied' | 'repeated' | 'late' | 'unknown';

const OUTCOMES: Readonly<Record<Outcome, OperationOutcome | null>> = {
  [Outcome.UNSPECIFIED]: null,
  [Outcome.COMPLETED]: 'completed',
  [Outcome.ROLLED_BACK]: 'rolled_back',
  [Outcome.FAILED_ROLLBACK]: 'failed_rollback',
  [Outcome.REFUSED]: 'refused',
};

const OPERATIONS: Readonly<Record<Operation, AgentOperation | StagingOperation | null>> = {
  [Operation.UNSPECIFIED]: null,
  [Operation.UPGRADE]: 'UPGRADE',
  [Operation.COMPENSATE]: 'COMPENSATE',
  [Operation.CONFIRM]: 'CONFIRM',
  [Operation.STAGE]: 'STAGE',
  [Operation.UNSTAGE]: 'UNSTAGE',
};

/**
 * Stores an agent's result and queues the Temporal activity completion in one transaction. A finished command is never
 * overwritten: a duplicate is ignored, and a result after the deadline is stored separately as a late result.
 * @throws BadMessageError when the result has no outcome or names another attempt or operation; nothing is stored
 */
export async function recordResult(db: Database, nodeId: string, result: CommandResult): Promise<ResultFate> {
  const outcome = OUTCOMES[result.outcome];
  if (!outcome) throw new BadMessageError(`result of command ${result.commandId} has no outcome`);
  return db.transaction().execute(async (tx) => {
    const command = await tx
      .selectFrom('agent_commands')
      .select(['id', 'status', 'attempt_id', 'operation', 'workflow_id', 'outcome', 'heartbeat_timeout_ms'])
      .where('id', '=', result.commandId)
      .where('node_id', '=', nodeId)
      .forUpdate()
      .executeTakeFirst();
    if (!command) return (await noteUnasked(tx, nodeId, result)) ? 'applied' : 'unknown';
    if (command.attempt_id !== result.attemptId || command.operation !== OPERATIONS[result.operation]) {
      throw new BadMessageError(
        `result of command ${command.id} (attempt ${result.attemptId}) does not match the command, which is ` +
          `${command.operation} of ${command.attempt_id}`,
      );
    }
    if (OPEN_COMMAND_STATUSES.some((open) => open === command.status)) {
      await endCommand(tx, command, outcome, result);
      return 'applied';
    }
    if (command.outcome !== null) return 'repeated';
    await keepLate(tx, command.id, result);
    return 'late';
  });
}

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

async function endCommand(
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

async function keepLate(tx: Db, commandId: string, result: CommandResult): Promise<void> {
  await tx
    .updateTable('agent_commands')
    .set({ late_result: resultJson(result) })
    .where('id', '=', commandId)
    .where('late_result', 'is', null)
    .execute();
}

/** CommandResult as JSON with the protobuf field names, including empty fields. */
function resultJson(result: CommandResult) {
  const value = toJson(CommandResultSchema, result, { useProtoFieldName: true, alwaysEmitImplicit: true });
  return sql<unknown>`${storableJson(value)}::jsonb`;
}
