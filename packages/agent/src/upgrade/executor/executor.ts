import { isOutageError, mayPassByItself } from '@hoodcloud/domain/attempt/failure-class';
import { phaseOfStep, type UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { describeError } from '../../errors/agent-error.ts';
import type { DiskReserve } from '../../host/disk-reserve.ts';
import type { FaultPoint } from '../../host/fault-point.ts';
import { isDiskFull, isDiskTrouble } from '../../host/host-error.ts';
import type { ActionParams, UpgradeAction } from './action.ts';
import {
  type AttemptFailure,
  type AttemptProgress,
  type StepEntry,
  type StepState,
  wentAllTheWay,
} from './attempt-progress.ts';
import { Patience } from './patience.ts';
import { repeatingReports, UNDO_TIMEOUT_MS, withinBudget, withUndoTimeouts } from './time-limit.ts';

export type ExecutionOutcome = 'completed' | 'rolled_back' | 'failed_rollback';

/** The progress of an execution, for display: the current action, the percentage done and a one-line note. */
export interface ExecutionProgress {
  readonly actionIndex: number;
  readonly action: UpgradeAction['name'];
  /** 0 to 100 over the whole list. */
  readonly progressPct: number;
  readonly phase: UpgradePhase;
  readonly note: string;
}

/** What the actions get from outside; the executor adds the rest. */
export type ExecutionParams = Omit<ActionParams, 'signal' | 'onProgress' | 'learn' | 'inDoubt' | 'installedChecksum'>;

export interface Execution {
  readonly actions: readonly UpgradeAction[];
  /** All actions that may need an undo, in order, if there are more than `actions`. */
  readonly undo?: readonly UpgradeAction[];
  readonly params: ExecutionParams;
  /** The record's progress, which the execution updates in place. */
  readonly progress: AttemptProgress;
  /** Writes the record; on the disk when it resolves. */
  readonly save: () => Promise<void>;
  /** A failed write stops an upgrade, but never an undo. */
  readonly onSaveFailed: (error: unknown) => void;
  /** What the undo falls back on when the disk is full. Without it, a failed undo never waits for the disk. */
  readonly reserve?: Pick<DiskReserve, 'use' | 'dropBallast' | 'isWritable'>;
  /** Whether the changes stay in spite of a failure. The execution then ends there, as `completed`. */
  readonly keepsChanges?: (failure: AttemptFailure) => Promise<boolean>;
  /** Before the first undo: the failed version's log is still there. Must not reject. */
  readonly beforeUndo: () => Promise<void>;
  readonly onProgress: (progress: ExecutionProgress) => void;
  readonly faultPoint: FaultPoint;
  readonly now: () => number;
}

/**
 * Runs a list of actions or undoes them, from the start or from where a crash left the record. This is the only code
 * that sequences, times out, records and compensates actions, and it knows no specific action or runtime. It returns
 * every expected outcome and does not throw.
 */
export function execute(execution: Execution): Promise<ExecutionOutcome> {
  return repeatingReports(execution.onProgress, (onProgress) => runOrUndo({ ...execution, onProgress }));
}

async function runOrUndo(execution: Execution): Promise<ExecutionOutcome> {
  const { progress } = execution;
  const patience = new Patience(execution.params.service, execution.now);
  if (progress.direction === 'forward') {
    const failure = await goForward(execution, patience);
    if (failure === null || (await execution.keepsChanges?.(failure))) return 'completed';
    progress.direction = 'undo';
    progress.failure = failure;
    await usingReserve(execution, () => saveDuringRollback(execution));
  }
  await execution.faultPoint('before-undo');
  await execution.beforeUndo();
  return withUndoTimeouts(() => goBack(execution, patience));
}

/** @returns the failure; null when the last action is done */
async function goForward(execution: Execution, patience: Patience): Promise<AttemptFailure | null> {
  if (wentAllTheWay(execution.progress, execution.actions)) return null; // may be reported already, so never undo it
  for (const action of execution.actions) {
    const found = entryOf(execution, action)?.state;
    if (found === 'executed' || found === 'already_done') continue;
    const step = (): Promise<void> => patiently(execution, patience, action, takeStep);
    try {
      await (leavesNodeAlone(execution, action) ? execution.params.service.whileWatched(step) : step());
    } catch (error) {
      const { code, message } = describeError(error);
      const entry = entryOf(execution, action);
      if (entry !== undefined) end(execution, entry, 'failed', message);
      return { code, message, action: action.name };
    }
  }
  return lastSave(execution);
}

/** From its stop on, the node belongs to the attempt. Staging and a confirmation have no stop. */
function leavesNodeAlone({ actions }: Execution, action: UpgradeAction): boolean {
  return actions.slice(0, actions.indexOf(action) + 1).every(({ name }) => name !== 'stop_node');
}

/** A step is repeated where an undo cannot help: the old release has halted for its fork, or cannot be started either. */
function mayRepeat(execution: Execution, action: UpgradeAction, code: string): boolean {
  // The staging and the preparation of a fork have no stop, and must not keep its swap waiting.
  if (!(execution.undo ?? execution.actions).some(({ name }) => name === 'stop_node')) return false;
  if (execution.progress.direction === 'undo') return isOutageError(code);
  if (action.runsOnce) return false;
  if (execution.params.purpose === 'fork') return mayPassByItself(code);
  // The stop itself is not, because the moment that was chosen for it has passed.
  return action.name !== 'stop_node' && !leavesNodeAlone(execution, action) && isOutageError(code);
}

function patiently(
  execution: Execution,
  patience: Patience,
  action: UpgradeAction,
  work: typeof takeStep,
): Promise<void> {
  return patience.with(
    () => work(execution, action),
    (code) => mayRepeat(execution, action, code),
    (note) => paramsOf(execution, action, new AbortController().signal, true).onProgress(0, note),
  );
}

/** A step that has failed is repeated as it would be after a crash. */
async function takeStep(execution: Execution, action: UpgradeAction): Promise<void> {
  const inDoubt = entryOf(execution, action)?.state === 'intended';
  const entry = begin(execution, action, 'intended');
  // One write saves the previous action's result and this action's intent. The read-only check runs concurrently
  // with it, because between stop and start every wait is downtime.
  const intentWritten = action.leavesNothingInDoubt?.(execution.params) ? undefined : execution.save();
  const [isDone] = await Promise.all([look(execution, action, inDoubt), intentWritten]);
  await execution.faultPoint(`before:${action.name}`);
  const state = isDone ? foundDone(inDoubt) : await run(execution, action, entry, inDoubt);
  await execution.faultPoint(`after:${action.name}`);
  end(execution, entry, state, null);
}

/** A completion is reported only once it is on disk, because a crash would otherwise lose it. */
async function lastSave({ save }: Execution): Promise<AttemptFailure | null> {
  try {
    await save();
    return null;
  } catch (error) {
    return { ...describeError(error), action: null };
  }
}

function look(execution: Execution, action: UpgradeAction, inDoubt: boolean): Promise<boolean> {
  return withinBudget(action.name, action.timeoutMs(execution.params), (signal) => {
    const full = paramsOf(execution, action, signal, inDoubt);
    if (action.precondition === undefined) full.onProgress(0, '');
    return action.isAlreadyDone(full);
  });
}

/** Work done by an interrupted run counts as executed, so that it is undone if the attempt fails. */
function foundDone(inDoubt: boolean): StepState {
  return inDoubt ? 'executed' : 'already_done';
}

/** An action begins when its precondition holds, so a node that waits for its stop is not shown or counted as down. */
async function awaitPrecondition(
  execution: Execution,
  action: UpgradeAction,
  entry: StepEntry,
  inDoubt: boolean,
): Promise<void> {
  const { precondition } = action;
  if (precondition === undefined) return;
  const { signal } = new AbortController();
  try {
    const params = paramsOf(execution, action, signal, inDoubt, 'PREPARING');
    await params.service.whileWatched(() => precondition(params));
  } catch (error) {
    const { progress } = execution;
    if (!inDoubt) progress.steps = progress.steps.filter(({ name }) => name !== action.name);
    throw error;
  }
  if (!inDoubt) entry.startedAtMs = execution.now(); // an interrupted run may have begun it already
  paramsOf(execution, action, signal, inDoubt).onProgress(0, '');
}

async function run(
  execution: Execution,
  action: UpgradeAction,
  entry: StepEntry,
  inDoubt: boolean,
): Promise<StepState> {
  await awaitPrecondition(execution, action, entry, inDoubt);
  return withinBudget<StepState>(action.name, action.timeoutMs(execution.params), async (signal) => {
    void execution.faultPoint(`during:${action.name}`);
    await action.execute(paramsOf(execution, action, signal, inDoubt));
    return 'executed';
  });
}

/** Undoes the started actions in reverse, including the one that failed, but not those that were already done. */
async function goBack(execution: Execution, patience: Patience): Promise<ExecutionOutcome> {
  const { progress, reserve } = execution;
  delete progress.waitsForDisk;
  let isFirst = true;
  for (const action of inUndoOrder(execution.undo ?? execution.actions)) {
    const found = entryOf(execution, action)?.state;
    if (found === undefined || found === 'already_done' || found === 'compensated') continue;
    const entry = begin(execution, action, 'undo_intended');
    // Only the direction must be on disk. Repeating an undo is safe, so later progress is not worth a spare file.
    await (isFirst ? usingReserve(execution, () => saveDuringRollback(execution)) : saveDuringRollback(execution));
    isFirst = false;
    await execution.faultPoint(`before-undo:${action.name}`);
    try {
      await patiently(execution, patience, action, undoMakingRoom);
    } catch (error) {
      const { code, message } = describeError(error);
      end(execution, entry, 'compensate_failed', message);
      // A node that cannot write fails to start with an error of its own, so the disk is checked too.
      const isDisk =
        reserve !== undefined && code !== 'release_kept' && (isDiskTrouble(error) || !(await reserve.isWritable()));
      if (isDisk && action.undoOnlyCleansUp) {
        progress.waitsForDisk = true;
        continue;
      }
      // Stop here: an old binary with a new config is worse than a stopped node (spec "Per-Action Compensation").
      progress.waitsForDisk = isDisk;
      await saveDuringRollback(execution);
      return 'failed_rollback';
    }
    await execution.faultPoint(`after-undo:${action.name}`);
    end(execution, entry, 'compensated', null);
  }
  await saveDuringRollback(execution);
  return 'rolled_back';
}

/** Ballast is freed as late as possible, because another process may take the space at once. */
async function undoMakingRoom(execution: Execution, action: UpgradeAction): Promise<void> {
  const { reserve } = execution;
  if (action.undoneLast && (await reserve?.isWritable()) === false) await reserve?.dropBallast();
  try {
    await usingReserve(execution, () => undo(execution, action));
  } catch (error) {
    if (!isDiskFull(error) || !(await reserve?.dropBallast())) throw error;
    await usingReserve(execution, () => undo(execution, action));
  }
}

function undo(execution: Execution, action: UpgradeAction): Promise<void> {
  const { params } = execution;
  const budget = action.undoTimeoutMs
    ? action.undoTimeoutMs(params)
    : Math.max(action.timeoutMs(params), UNDO_TIMEOUT_MS);
  return withinBudget(`undo of ${action.name}`, budget, async (signal) => {
    const full = paramsOf(execution, action, signal, true);
    full.onProgress(0, `undoing ${action.name}`);
    void execution.faultPoint(`during-undo:${action.name}`);
    // The clock may be set back.
    const elapsedMs = Math.max(0, execution.now() - (entryOf(execution, action)?.startedAtMs ?? 0));
    await action.compensate({ ...full, elapsedMs });
  });
}

function usingReserve({ reserve }: Execution, work: () => Promise<void>): Promise<void> {
  return reserve === undefined ? work() : reserve.use(work);
}

/** Reverse order, except that the start comes last, once everything is restored. */
function inUndoOrder(actions: readonly UpgradeAction[]): UpgradeAction[] {
  const reversed = actions.toReversed();
  return [...reversed.filter(({ undoneLast }) => !undoneLast), ...reversed.filter(({ undoneLast }) => undoneLast)];
}

function paramsOf(
  execution: Execution,
  action: UpgradeAction,
  signal: AbortSignal,
  inDoubt: boolean,
  forwardPhase: UpgradePhase = phaseOfStep(action.name),
): ActionParams {
  const { params, progress } = execution;
  const actions = progress.direction === 'undo' ? (execution.undo ?? execution.actions) : execution.actions;
  const actionIndex = actions.indexOf(action);
  const phase = progress.direction === 'undo' ? 'ROLLBACKING' : forwardPhase;
  return {
    ...params,
    installedChecksum: progress.installedChecksum,
    inDoubt,
    signal,
    learn: (learned) => void Object.assign(progress, learned),
    noteUndo: (note) => {
      const { failure } = progress;
      if (failure !== null) progress.failure = { ...failure, message: `${failure.message}; ${note}` };
    },
    onProgress: (ownPct, note) => {
      const progressPct = Math.floor((100 * actionIndex + ownPct) / actions.length);
      execution.onProgress({ actionIndex, action: action.name, progressPct, phase, note });
    },
  };
}

async function saveDuringRollback({ save, onSaveFailed }: Execution): Promise<void> {
  await save().catch(onSaveFailed); // a full disk must not keep a node down, and repeating an undo is safe
}

function entryOf({ progress }: Execution, action: UpgradeAction): StepEntry | undefined {
  return progress.steps.find(({ name }) => name === action.name);
}

/** Marks an action as started. A retry or undo keeps the original start time. */
function begin(execution: Execution, action: UpgradeAction, state: StepState): StepEntry {
  const known = entryOf(execution, action);
  if (known !== undefined) return Object.assign(known, { state });
  const entry = { name: action.name, state, startedAtMs: execution.now(), durationMs: 0, errorMessage: null };
  execution.progress.steps.push(entry);
  return entry;
}

function end({ now }: Execution, entry: StepEntry, state: StepState, errorMessage: string | null): void {
  Object.assign(entry, { state, errorMessage: errorMessage ?? entry.errorMessage });
  if (state !== 'compensated' && state !== 'compensate_failed') entry.durationMs = now() - entry.startedAtMs;
}

const ignore = async (): Promise<void> => undefined;

/** For steps that keep no record and report nothing. After a crash they start over. */
export const UNRECORDED = { save: ignore, onSaveFailed: ignore, beforeUndo: ignore, onProgress: ignore };
