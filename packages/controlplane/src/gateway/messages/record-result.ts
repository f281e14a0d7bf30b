import { type CommandResult, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentOperation, CommandStatus, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { type CommandEnding, endCommands, keepLate, keepSecond, OUTCOMES } from '../../commands/command-result.ts';
import { type Acknowledgement, acknowledgeCommands, OPEN_COMMAND_STATUSES } from '../../commands/command-store.ts';
import { batched } from '../../db/batched.ts';
import type { Database, Db } from '../../db/database.ts';
import { takeTurns } from '../../db/take-turns.ts';
import type { Logger } from '../../feature/feature.ts';
import { noteLocalRollback } from '../../rollouts/attempt/local-rollbacks.ts';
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
    const command = await lockCommands(tx, [result.commandId]).where('node_id', '=', nodeId).executeTakeFirst();
    if (!command) {
      const isNoted =
        (await noteUnsolicitedResult(tx, nodeId, result)) || (await noteLocalRollback(tx, nodeId, result));
      return isNoted ? 'applied' : 'unknown';
    }
    if (!answers(result, command)) {
      throw new BadMessageError(
        `result of command ${command.id} (attempt ${result.attemptId}) does not match the command, which is ` +
          `${command.operation} of ${command.attempt_id}`,
      );
    }
    if (isOpen(command)) {
      await endCommands(tx, [{ command, outcome, result }]);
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

export interface ReportedResult {
  readonly nodeId: string;
  readonly result: CommandResult;
}

/**
 * The usual case of `recordResult` for many results at once: each ends an open command. It waits for no lock, so a
 * batch cannot deadlock.
 * @param reports of different commands
 * @returns for each report whether it was stored; the others are left to `recordResult`
 */
export function recordExpectedResults(db: Database, reports: readonly ReportedResult[]): Promise<boolean[]> {
  return db.transaction().execute(async (tx) => {
    const ids = reports.map(({ result }) => result.commandId);
    const commands = new Map((await lockCommands(tx, ids).skipLocked().execute()).map((row) => [row.id, row]));
    const endings = reports.map(({ nodeId, result }): CommandEnding | null => {
      const command = commands.get(result.commandId);
      const outcome = OUTCOMES[result.outcome];
      const isExpected = outcome && command?.node_id === nodeId && isOpen(command) && answers(result, command);
      return isExpected ? { command, outcome, result } : null;
    });
    await endCommands(
      tx,
      endings.filter((ending) => ending !== null),
    );
    return endings.map((ending) => ending !== null);
  });
}

function lockCommands(tx: Db, ids: readonly string[]) {
  return tx
    .selectFrom('agent_commands')
    .select(['id', 'node_id', 'status', 'attempt_id', 'operation', 'workflow_id', 'outcome', 'heartbeat_timeout_ms'])
    .where('id', 'in', ids)
    .forNoKeyUpdate();
}

function isOpen({ status }: { readonly status: CommandStatus }): boolean {
  return OPEN_COMMAND_STATUSES.some((open) => open === status);
}

function answers(result: CommandResult, command: { readonly attempt_id: string; readonly operation: string }): boolean {
  return command.attempt_id === result.attemptId && command.operation === OPERATIONS[result.operation];
}

/** Fewer than the connections of the default pool. */
const SINGLE_RESULTS_AT_ONCE = 6;

/** Stores what agents answer to commands. A whole fleet may answer at once, and must not hold up heartbeats and delivery. */
export interface CommandAnswers {
  acknowledge(acknowledgement: Acknowledgement): Promise<void>;
  /** @throws BadMessageError when the result is invalid; nothing is stored */
  record(nodeId: string, result: CommandResult): Promise<ResultFate>;
}

export function commandAnswers(db: Database, log: Logger): CommandAnswers {
  const inTurn = takeTurns(SINGLE_RESULTS_AT_ONCE);
  const recordIfExpected = batched(
    // One result that the database rejects must not fail the others.
    (reports: ReportedResult[]) =>
      recordExpectedResults(db, reports).catch((error: unknown) => {
        log.warn({ err: error, results: reports.length }, 'could not store results together; storing them one by one');
        return reports.map(() => false);
      }),
    { keyOf: ({ result }) => result.commandId },
  );
  return {
    acknowledge: batched((acknowledgements: Acknowledgement[]) => acknowledgeCommands(db, acknowledgements)),
    record: async (nodeId, result) =>
      (await recordIfExpected({ nodeId, result })) ? 'applied' : inTurn(() => recordResult(db, nodeId, result)),
  };
}
