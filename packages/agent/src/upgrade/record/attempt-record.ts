import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import { type UpgradePayload, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import type { ConfigValue, FileEdit } from '../../config-edits/formats/config-syntax.ts';
import { AgentError } from '../../errors/agent-error.ts';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import type { BeforeState, ConfigDrift } from '../executor/action.ts';
import { type AttemptProgress, newProgress } from '../executor/attempt-progress.ts';
import type { ExecutionOutcome } from '../executor/executor.ts';

/** The host's record of one attempt: a single file, replaced atomically. */
export interface AttemptRecord {
  readonly format: 1;
  readonly attemptId: string;
  readonly binaryName: string;
  /** The UPGRADE payload as protobuf JSON, so that a restarted agent can resume without the control plane. */
  readonly payload: JsonValue;
  /** The service's state before the attempt changed anything. */
  readonly before: BeforeState;
  readonly progress: AttemptProgress;
  /** The outcome of the last execution; null while one is in progress. */
  outcome: ExecutionOutcome | null;
  readonly operations: Partial<Record<AgentOperation, OperationRecord>>;
  /** Last lines of the failed version's log, oldest first. */
  logTail: string[];
  /** Configs that were found edited on the host; absent when none was. */
  configDrifts?: ConfigDrift[];
  /** A CONFIRM has marked it as healthy. */
  confirmed: boolean;
  readonly createdAtMs: number;
  /** For a manual rollback: the attempt that it rolls back. */
  readonly undoes?: string;
  /** For a manual rollback across a fork that was called off: keeps its halt height out of the restored config. */
  readonly afterRestore?: ConfigKeys;
  /** Of an upgrade for a plan on a node under Cosmovisor. */
  readonly cosmovisor?: CosmovisorFork;
  /**
   * Set if the attempt only restarts the node. Its record is removed when it ends, so that it neither supersedes an
   * upgrade nor is rolled back in its place.
   */
  readonly restart?: RestartCause;
}

/** The change that sets or clears a halt height, or none at all for a validator that is to dial its peers again. */
export type RestartCause = KeyChange | 'reconnect';

export interface KeyChange extends ConfigKeys {
  /** What the undo writes; undefined removes the key. */
  readonly previous: ConfigValue | undefined;
  /** Once the node has been stopped, the undo starts it with the new value too. */
  readonly outlastsUndo?: boolean;
}

export interface ConfigKeys {
  readonly path: string;
  readonly edit: FileEdit;
}

/** One operation that was commanded for the attempt. */
export interface OperationRecord {
  commandId: string;
  /** Milliseconds since the epoch on the host's clock. After it, an interrupted upgrade is undone, not resumed. */
  deadlineAtMs: number;
  /** CommandResult as protobuf JSON; null while it is in progress. */
  result: JsonValue | null;
  /** The control plane has stored the result. */
  acknowledged: boolean;
}

/** Operations that have started and have no result. */
export function openOperations(record: AttemptRecord): [AgentOperation, OperationRecord][] {
  return operationsOf(record).filter(([, { result }]) => result === null);
}

/** Operations whose result the control plane has not acknowledged. */
export function unacknowledged(record: AttemptRecord): [AgentOperation, OperationRecord][] {
  return operationsOf(record).filter(([, { result, acknowledged }]) => result !== null && !acknowledged);
}

/**
 * The manual rollback that reverted an attempt, unless it was itself reverted. If there is one, the attempt is no
 * longer in effect, whatever its own record says.
 */
export function undoneLocally(records: readonly AttemptRecord[], attemptId: string): AttemptRecord | undefined {
  return records.find(
    (record) =>
      record.undoes === attemptId &&
      record.outcome === 'completed' &&
      undoneLocally(records, record.attemptId) === undefined,
  );
}

/** Marks executed steps as in doubt, so that they are checked against the host again and can still be undone. */
export function reopen(record: AttemptRecord): void {
  record.outcome = null;
  for (const step of record.progress.steps) if (step.state === 'executed') step.state = 'intended';
}

/** Switches the attempt to its undo. An earlier failure reason is kept. */
export function goBackFromHere(
  record: AttemptRecord,
  code = 'compensate_ordered',
  message = 'the control plane requested the rollback',
): void {
  record.outcome = null;
  record.progress.direction = 'undo';
  record.progress.failure ??= { code, message, action: null };
}

/** The operation whose result reports the attempt's undo. */
export function undoingOperation({ operations, progress }: AttemptRecord): AgentOperation {
  if (operations.COMPENSATE !== undefined) return 'COMPENSATE';
  return operations.CONFIRM !== undefined && progress.direction === 'undo' ? 'CONFIRM' : 'UPGRADE';
}

/** The error for an attempt that this host has no record of. */
export function unknownAttempt(attemptId: string): AgentError {
  return new AgentError('unknown_attempt', `attempt ${attemptId} is unknown on this host: it never started here`);
}

function operationsOf({ operations }: AttemptRecord): [AgentOperation, OperationRecord][] {
  return Object.entries(operations) as [AgentOperation, OperationRecord][];
}

/** The record of an attempt that has not done anything yet. */
export function newRecord(
  attempt: Pick<AttemptRecord, 'attemptId' | 'binaryName' | 'payload' | 'createdAtMs'>,
  before: BeforeState,
): AttemptRecord {
  const empty = { progress: newProgress(), outcome: null, operations: {}, logTail: [], confirmed: false };
  return { format: 1, ...attempt, before, ...empty };
}

/**
 * The newest attempt that the agent started because the node had reached the fork at this height. An upgrade by command
 * does not count, because it may have been requested before the height.
 * @param records newest first
 */
export function earlierSwap(
  records: readonly AttemptRecord[],
  binaryName: string,
  height: number,
): AttemptRecord | undefined {
  return records.find((record) => {
    if (record.binaryName !== binaryName) return false;
    const { activation } = fromJson(UpgradePayloadSchema, record.payload);
    return activation !== undefined && Number(activation.height) === height;
  });
}

/** The UPGRADE payload stored in a record. */
export function payloadOf({ payload }: Pick<AttemptRecord, 'payload'>): UpgradePayload {
  return fromJson(UpgradePayloadSchema, payload);
}
