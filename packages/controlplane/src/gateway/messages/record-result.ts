import { type CommandResult, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentOperation, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { endCommand, keepLate, keepSecond, OUTCOMES } from '../../commands/command-result.ts';
import { OPEN_COMMAND_STATUSES } from '../../commands/command-store.ts';
import type { Database } from '../../db/database.ts';
import { noteUnsolicitedResult } from '../../rollouts/store/staging-state.ts';
import { BadMessageError } from '../sessions/gateway-error.ts';

/** How a result was handled. `unknown` means that the node has no such command, such as after a database restore. */
export type ResultFate = 'applied' | 'repeated' | 'late' | 'unknown';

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
 * So is the result of an agent that went on after a failed rollback.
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
    if (!command) return (await noteUnsolicitedResult(tx, nodeId, result)) ? 'applied' : 'unknown';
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
    if (command.outcome === 'failed_rollback' && (outcome === 'rolled_back' || outcome === 'completed')) {
      await keepSecond(tx, command.id, result);
      return 'late';
    }
    if (command.outcome !== null) return 'repeated';
    await keepLate(tx, command.id, result);
    return 'late';
  });
}
