import { create, fromJson } from '@bufbuild/protobuf';
import {
  type Command,
  type CommandResult,
  CommandResultSchema,
  Operation,
  Outcome,
} from '@hoodcloud/contracts/wire/agent-v1';
import { ROLLBACK_WAITS_FOR_DISK } from '@hoodcloud/domain/attempt/disk-wait';
import type { AgentOperation, OperationOutcome, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { AgentError, errnoOf } from '../../errors/agent-error.ts';
import { ageMs } from '../../host/process-table.ts';
import type { RuntimeAdapter, RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import type { AttemptRecord } from './attempt-record.ts';

const OUTCOMES: Readonly<Record<OperationOutcome, Outcome>> = {
  completed: Outcome.COMPLETED,
  rolled_back: Outcome.ROLLED_BACK,
  failed_rollback: Outcome.FAILED_ROLLBACK,
  refused: Outcome.REFUSED,
};

interface ResultContext {
  readonly commandId: string;
  readonly operation: AgentOperation | StagingOperation;
  readonly outcome: OperationOutcome;
}

/** The result of an operation that ran: its outcome, and the host's current state. */
export async function resultOf(
  reported: ResultContext,
  record: AttemptRecord,
  runtime: RuntimeAdapter,
  configPaths: readonly string[],
  now: number,
): Promise<CommandResult> {
  const status = await runtime.status().catch(unknownIfUnreadable);
  const { failure, steps, trialOutput = '', failedStart = '', rewrittenConfigs = [] } = record.progress;
  return create(CommandResultSchema, {
    commandId: reported.commandId,
    attemptId: record.attemptId,
    operation: Operation[reported.operation],
    outcome: OUTCOMES[reported.outcome],
    errorCode: failure?.code ?? '',
    errorMessage: errorMessageOf(record),
    failedAction: failure?.action ?? '',
    installedChecksum: status?.installedChecksum ?? '',
    runningChecksum: status?.runningChecksum ?? '',
    leftStopped: !record.before.wantedRunning,
    steps: steps.map(({ name, state, durationMs, errorMessage }) => ({
      actionName: name,
      result: state,
      durationMs: asUint32(durationMs),
      errorMessage: errorMessage ?? '',
    })),
    trialOutput,
    failedStart,
    rewrittenConfigs,
    logTail: record.logTail,
    locallyUndoneAttemptId: record.undoes ?? '',
    configDrifts: (record.configDrifts ?? []).map((drift) => ({ ...drift, diff: [...drift.diff] })),
    configChecksums: await checksumsOf(runtime, configPaths),
    downtimeMs: await downtimeMs(record, status, now),
    ...(status !== null && { restarts: asUint32(status.restarts) }),
  });
}

/** Whether a completed upgrade has started its node. */
export function wasStarted({ operations }: AttemptRecord): boolean {
  return !fromJson(CommandResultSchema, operations.UPGRADE?.result ?? {}).leftStopped;
}

/** The result of a refused command, which changed nothing. */
export function refusal(
  command: { readonly commandId: string; readonly attemptId: string; readonly operation: Operation },
  error: { readonly code: string; readonly message: string },
): CommandResult {
  return create(CommandResultSchema, {
    ...command,
    outcome: Outcome.REFUSED,
    errorCode: error.code,
    errorMessage: error.message,
  });
}

/** The reason for the undo and, if the undo also failed, the reason for that. */
function errorMessageOf({ progress, outcome }: AttemptRecord): string {
  const cause = progress.failure?.message ?? '';
  if (outcome !== 'failed_rollback') return cause;
  // A cleanup that failed too comes earlier in the list, and is not what stopped the undo.
  const stuck = progress.steps.findLast(({ state }) => state === 'compensate_failed');
  if (stuck === undefined) return cause;
  const next = progress.waitsForDisk ? `; ${ROLLBACK_WAITS_FOR_DISK}` : '';
  const then = progress.keepsRelease ? '' : `then the undo of ${stuck.name} failed: `;
  return `${cause}; ${then}${stuck.errorMessage}${next}`;
}

/** `sha256:<hex>` of each config. Missing and unreadable ones are skipped. */
export async function checksumsOf(runtime: RuntimeAdapter, paths: readonly string[]): Promise<Record<string, string>> {
  // A refused upgrade may have named any path, and its record must not break every later heartbeat.
  const found = await Promise.all(paths.map((path) => runtime.configChecksum(path).catch(unknownIfUnreadable)));
  return Object.fromEntries(found.flatMap((checksum, index) => (checksum === null ? [] : [[paths[index], checksum]])));
}

/** The time from the stop request until the current process started; 0 if it wasn't stopped or isn't running. */
async function downtimeMs(
  { progress, before }: AttemptRecord,
  status: RuntimeStatus | null,
  now: number,
): Promise<number> {
  const stop = progress.steps.find(({ name }) => name === 'stop_node');
  const { mainPid: pid = null, mainPidStartedAt: startedAt = null } = status ?? {};
  if (stop === undefined || pid === null || startedAt === null) return 0;
  if (pid === before.mainPid && startedAt === before.mainPidStartedAt) return 0;
  return asUint32((status?.startedAtMs ?? now - (await ageMs({ pid, startedAt }))) - stop.startedAtMs);
}

/** Clamps to the wire format's range, because the host's clock may be changed during an upgrade. */
function asUint32(ms: number): number {
  return Math.min(0xffff_ffff, Math.max(0, Math.round(ms)));
}

/** A result must be reported even if the host cannot be read. Empty checksums show that nothing was verified. */
function unknownIfUnreadable(error: unknown): null {
  if (error instanceof AgentError || errnoOf(error) !== null) return null;
  throw error;
}

/** What a result repeats of its command. */
export function addressOf({
  commandId,
  upgrade,
}: Command): Pick<CommandResult, 'commandId' | 'attemptId' | 'operation'> {
  return { commandId, attemptId: upgrade?.attemptId ?? '', operation: upgrade?.operation ?? Operation.UNSPECIFIED };
}
