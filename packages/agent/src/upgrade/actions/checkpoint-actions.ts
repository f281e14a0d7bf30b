import { basename } from 'node:path';
import { DataRestore } from '@hoodcloud/contracts/wire/agent-v1';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import type { CheckpointPlan, CheckpointRequest } from '../../checkpoint/checkpoint-plan.ts';
import type { Checkpoints } from '../../checkpoint/checkpoints.ts';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import { keepDown } from '../../lifecycle/keep-down.ts';
import type { ActionParams, Component, Findings, UpgradeAction } from '../executor/action.ts';
import { withinBudget } from '../executor/time-limit.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { RequestedCheckpoint, UpgradeRequest } from '../record/upgrade-request.ts';
import { ensureStopped, requireMigrationSpace } from './stop-conditions.ts';
import { wantedChecksum } from './wanted-checksum.ts';

/** Lets a step clean up after its own time limit, instead of failing the upgrade. */
const CLEANUP_MS = 30_000;
/** A restore cannot be left half done, so this only ends one that hangs. */
const RESTORE_MS = 3_600_000;
const MOST_NAMED = 12;

interface Attempt {
  readonly checkpoints: Checkpoints;
  readonly record: AttemptRecord;
  readonly policy: RequestedCheckpoint;
}

interface CheckpointSteps {
  /** Runs while the node does. */
  readonly prepare: readonly UpgradeAction[];
  /** Runs between the stop and the install. */
  readonly apply: readonly UpgradeAction[];
  /** Makes a step that changes the data rely on the checkpoint for its undo. */
  readonly guard: (action: UpgradeAction) => UpgradeAction;
  /** Restores an upgrade's data ahead of the rest of its undo, which may follow much later or never. */
  readonly restore: (params: ActionParams) => Promise<void>;
}

/** The steps that save an upgrade's chain data, or restore it in a rollback. They work alike under every runtime. */
export function checkpointSteps(
  { checkpoints }: Component,
  record: AttemptRecord,
  { checkpoint: policy }: UpgradeRequest,
): CheckpointSteps {
  if (policy === null || checkpoints === undefined)
    return { prepare: [], apply: [], guard: (action) => action, restore: async () => undefined };
  const attempt = { checkpoints, record, policy };
  const { restores } = policy;
  const [prepare, apply] = restores === null ? savingSteps(attempt) : restoringSteps(attempt, restores);
  const guard = (action: UpgradeAction): UpgradeAction => {
    if (restores === null) return runsNewRelease(action) ? guarded(action, attempt) : action;
    return hookPointOf(action.name) === 'before_install' ? undoingMigration(action, attempt, restores) : action;
  };
  const restore = async (params: ActionParams): Promise<void> => {
    await restoreOwn({ ...attempt, policy: { ...policy, downgradeDamages: false } }, params);
    record.progress.whyNoCheckpoint ??= 'it was used after the new release had crashed';
  };
  return { prepare: [prepare], apply: [apply], guard, restore };
}

/** Whether a wrong `data_dir` would defeat the checkpoint. Most rollbacks can do without theirs. */
export function dependsOnDataDir(policy: RequestedCheckpoint | null): boolean {
  return policy !== null && (policy.restores === null ? policy.mode !== 'off' : needsRestore(policy));
}

function needsRestore({ restoreData, downgradeDamages }: RequestedCheckpoint): boolean {
  return restoreData === DataRestore.REQUIRED || (restoreData === DataRestore.UNSPECIFIED && downgradeDamages);
}

function runsNewRelease({ name }: Pick<UpgradeAction, 'name'>): boolean {
  return name === 'start_node' || hookPointOf(name) === 'after_install';
}

function savingSteps(attempt: Attempt): [UpgradeAction, UpgradeAction] {
  const { checkpoints, record, policy } = attempt;
  const { attemptId, progress } = record;
  const isTooLate = async (): Promise<boolean> => progress.steps.some(runsNewRelease);
  const prepare: UpgradeAction = {
    name: 'prepare_checkpoint',
    timeoutMs: () => policy.timeoutMs + CLEANUP_MS,
    isAlreadyDone: isTooLate,
    check: (params) => describePlan(attempt, params),
    execute: (params) =>
      save(attempt, params, (signal, onPlanned) =>
        checkpoints.prepare(attemptId, requestOf(attempt, params), signal, onPlanned),
      ),
    compensate: () => checkpoints.abandon(attemptId),
    undoOnlyCleansUp: true,
  };
  const take: UpgradeAction = {
    name: 'take_checkpoint',
    timeoutMs: ({ budgets }) => budgets.stopMs + policy.timeoutMs + CLEANUP_MS,
    isAlreadyDone: isTooLate,
    execute: async (params) => {
      if (progress.whyNoCheckpoint !== undefined) return;
      const hasSwitched = await hasCosmovisorSwitched(record, params);
      if (!hasSwitched) await ensureStopped(params);
      await save(attempt, params, async (signal, onPlanned) => {
        onPlanned();
        if (hasSwitched) throw new AgentError('no_checkpoint', 'Cosmovisor had already switched to the new release');
        await checkpoints.take(attemptId, signal);
        await requireMigrationSpace(params);
      });
    },
    compensate: async (params) => {
      if (await isTooLate()) await restoreOwn(attempt, params);
    },
    undoTimeoutMs: () => RESTORE_MS,
  };
  return [prepare, take];
}

async function hasCosmovisorSwitched({ cosmovisor }: AttemptRecord, params: ActionParams): Promise<boolean> {
  if (cosmovisor === undefined) return false;
  const { installedChecksum } = await params.runtime.status();
  // An upgrade that was not staged may have begun after the switch.
  return installedChecksum !== params.before.installedChecksum || installedChecksum === wantedChecksum(params);
}

/** @throws AgentError `no_checkpoint` if none is wanted */
function requestOf({ policy, record }: Attempt, { configFiles, before, freeSpace }: ActionParams): CheckpointRequest {
  if (policy.mode === 'off') throw new AgentError('no_checkpoint', 'checkpoints are off for this upgrade');
  if (policy.mode === 'implied' && record.cosmovisor !== undefined) {
    throw new AgentError(
      'no_checkpoint',
      'Cosmovisor switches without a stop; to take one, set state_compatibility.checkpoint to auto in the manifest',
    );
  }
  return {
    ...policy,
    configPaths: configFiles.map(({ path }) => path),
    migrationBytes: freeSpace?.bytes,
    mainPid: before.mainPid,
    release: before.installedChecksum,
  };
}

/** A failure fails the upgrade if the checkpoint is owed. Otherwise the upgrade goes on, and its step says why. */
async function save(
  attempt: Attempt,
  params: ActionParams,
  work: (signal: AbortSignal, onPlanned: () => void) => Promise<void>,
): Promise<void> {
  const { checkpoints, record, policy } = attempt;
  // What a plan would promise is owed even by a host that no plan has asked.
  let isPossible = false;
  const onPlanned = (): void => {
    isPossible = true;
  };
  try {
    await withinBudget('saving the data', policy.timeoutMs, (limit) =>
      work(AbortSignal.any([params.signal, limit]), onPlanned),
    );
  } catch (error) {
    const { code, message: why } = describeError(error);
    // At once, because the copy may have filled the disk. If that fails too, the sweep deletes it later.
    await withinBudget('deleting the checkpoint', CLEANUP_MS / 2, () => checkpoints.delete(record.attemptId), 0).catch(
      () => undefined,
    );
    if (await isOwed(attempt, params, isPossible || code === 'action_timeout')) throw impossible(policy, why);
    record.progress.whyNoCheckpoint = why;
    noteOnStep(record, params, `no checkpoint: ${why}`);
  }
}

async function isOwed(
  { checkpoints, record, policy }: Attempt,
  params: ActionParams,
  isPossible: boolean,
): Promise<boolean> {
  // After Cosmovisor's switch, a refusal would start the old release on migrated data.
  if (policy.mode === 'required') return !(await hasCosmovisorSwitched(record, params));
  if (policy.mode === 'off' || crossesFork(record, params)) return false;
  return isPossible || checkpoints.isPromised(params.artifact.checksum);
}

/** The old release cannot go on there, so a refusal would be an outage. */
function crossesFork({ cosmovisor }: AttemptRecord, { purpose }: ActionParams): boolean {
  return purpose === 'fork' || purpose === 'arming' || cosmovisor !== undefined;
}

function noteOnStep({ progress }: AttemptRecord, { onProgress }: ActionParams, note: string): void {
  const step = progress.steps.findLast(({ state }) => state === 'intended' || state === 'undo_intended');
  if (step !== undefined) step.errorMessage = note;
  onProgress(100, note);
}

function impossible({ mode }: RequestedCheckpoint, why: string): AgentError {
  return new AgentError(
    'no_checkpoint',
    mode === 'required'
      ? `the manifest requires a checkpoint of the chain data, but ${why}`
      : `the planned checkpoint of the chain data could not be taken: ${why}. Fix that and retry, or set state_compatibility.checkpoint to off in the manifest`,
  );
}

async function describePlan(attempt: Attempt, params: ActionParams): Promise<Findings> {
  const { checkpoints, record, policy } = attempt;
  try {
    const notes = planNotes(await checkpoints.plan(requestOf(attempt, params), params.signal), checkpoints.keepHours);
    if (policy.mode === 'required') return { notes };
    if (crossesFork(record, params))
      return { notes: [...notes, 'If the checkpoint fails, the node crosses the fork without one.'] };
    await checkpoints.setPromised(params.artifact.checksum, true);
    return { notes };
  } catch (error) {
    params.signal.throwIfAborted(); // nobody sees this answer, so it withdraws no promise
    const { message } = describeError(error);
    if (policy.mode === 'required') throw impossible(policy, message);
    if (policy.mode !== 'off') await checkpoints.setPromised(params.artifact.checksum, false);
    const then = policy.downgradeDamages
      ? 'the node stays down, because the old release would damage the newer data'
      : 'the old release is started on the data that the new one leaves';
    return { notes: [`No checkpoint: ${message}. If the upgrade fails, ${then}.`] };
  }
}

/** Two notes, because a plan lists equal notes once, and only the figures differ between hosts. */
function planNotes(
  { method, downtimeMs, copiedBytes, sizeBytes, survey }: CheckpointPlan,
  keepHours: number,
): string[] {
  const some = (names: readonly string[]): string =>
    names.slice(0, MOST_NAMED).join(', ') + (names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : '');
  const growth = method === 'copy' ? '' : ` now and up to ${bytesText(sizeBytes)} later`;
  const keys = survey.keys.length === 0 ? '' : ` (${some(survey.keys.map((path) => basename(path)).sort())})`;
  return [
    `Checkpoint by ${method.replace('_', ' ')}: adds about ${Math.ceil(downtimeMs / 1000)} s of downtime, and uses ${bytesText(copiedBytes)}${growth}.`,
    `The checkpoint covers ${some(survey.covered) || 'the data directory'}, and is kept for ${keepHours} hours. Recognized keys and signing state are never restored${keys}. It is no backup against a disk failure.`,
  ];
}

async function obstacleToUndo({ checkpoints, record }: Attempt): Promise<string | null> {
  return record.progress.whyNoCheckpoint ?? checkpoints.obstacle(record.attemptId);
}

function wouldDamage({ policy, record }: Attempt, params: ActionParams): boolean {
  return (
    policy.downgradeDamages && !record.progress.keepsData && wantedChecksum(params) !== params.before.installedChecksum
  );
}

/** Ends the undo while the new release is still installed, so that no start, by anyone, runs the old one on its data. */
function guarded(action: UpgradeAction, attempt: Attempt): UpgradeAction {
  return {
    ...action,
    compensate: async (params) => {
      await action.compensate(params).catch(async (error: unknown) => {
        if (!isHookFailure(error) || attempt.record.progress.keepsData || (await obstacleToUndo(attempt)) !== null)
          throw error;
        leaveToRestore(attempt, params, error);
        params.noteUndo?.(describeError(error).message);
      });
      const why = wouldDamage(attempt, params) ? await obstacleToUndo(attempt) : null;
      if (why === null) return;
      await keepDown(params.service);
      throw staysDown(why);
    },
  };
}

function staysDown(why: string): AgentError {
  return new AgentError(
    'checkpoint_gone',
    `the node stays down, because the old release would damage the newer data and there is no checkpoint (${why}). Upgrade to a fixed release, or restore the data yourself and run \`hoodcloud-agent rollback --keep-data\` on the host`,
  );
}

/** The hook has ended. After any other error it may still be writing. */
function isHookFailure(error: unknown): boolean {
  return describeError(error).code === 'hook_failed';
}

/** The restore replaces whatever the failed undo of a migration has left. */
function leaveToRestore({ record }: Attempt, params: ActionParams, error: unknown): void {
  record.progress.halfMigrated = true;
  noteOnStep(record, params, describeError(error).message);
}

function refuseHalfMigrated({ progress }: AttemptRecord): void {
  if (!progress.halfMigrated || progress.keepsData) return;
  throw new AgentError(
    'hook_failed',
    'the undo of a hook failed and the data may be half migrated, so the node stays stopped',
  );
}

/** In a requested rollback, the undo of a migration is a step of its own. */
function undoingMigration(action: UpgradeAction, attempt: Attempt, undoneId: string): UpgradeAction {
  return {
    ...action,
    execute: (params) =>
      action.execute(params).catch(async (error: unknown) => {
        if (!isHookFailure(error) || !(await willRestore(attempt, undoneId, params))) throw error;
        leaveToRestore(attempt, params, error);
      }),
    compensate: async (params) => {
      refuseHalfMigrated(attempt.record);
      await action.compensate(params);
    },
  };
}

async function restoreOwn(attempt: Attempt, params: ActionParams): Promise<void> {
  const { checkpoints, record } = attempt;
  // A restore that has begun is always finished.
  if (record.progress.keepsData && (await checkpoints.find(record.attemptId))?.state === 'ready') return;
  const why = await obstacleToUndo(attempt);
  if (why !== null) {
    if (wouldDamage(attempt, params)) throw staysDown(why);
    refuseHalfMigrated(record);
    return params.noteUndo?.(`the chain data was not restored, because there is no checkpoint (${why})`);
  }
  await ensureStopped(params);
  await checkpoints.restore(record.attemptId);
  params.noteUndo?.('the chain data was restored from its checkpoint');
}

async function willRestore(
  { checkpoints, record, policy }: Attempt,
  undoneId: string,
  params: ActionParams,
): Promise<boolean> {
  const { restoreData } = policy;
  const isNeeded = needsRestore(policy);
  if (restoreData === DataRestore.NEVER) return false;
  const release = (await checkpoints.find(undoneId))?.release ?? wantedChecksum(params);
  const why =
    release === wantedChecksum(params)
      ? await checkpoints.obstacle(undoneId, record.attemptId)
      : 'it holds the data of another release';
  // A repeated rollback finds the old release installed, and changes nothing about who reads the data.
  if (why === null || !isNeeded || wantedChecksum(params) === params.before.installedChecksum) return why === null;
  throw new AgentError(
    'checkpoint_gone',
    `the old release may damage the newer data, and there is no checkpoint (${why}). Stay on this release, or restore the data yourself and run \`hoodcloud-agent rollback --keep-data\` on the host`,
  );
}

function restoringSteps(attempt: Attempt, undoneId: string): [UpgradeAction, UpgradeAction] {
  const { checkpoints, record } = attempt;
  const always = { timeoutMs: () => RESTORE_MS, isAlreadyDone: async () => false };
  const verify: UpgradeAction = {
    ...always,
    name: 'verify_checkpoint',
    check: (params) => willRestore(attempt, undoneId, params).then(() => ({})),
    execute: async (params) => void (await willRestore(attempt, undoneId, params)),
    compensate: async () => undefined, // it only reads
  };
  const restore: UpgradeAction = {
    ...always,
    name: 'restore_checkpoint',
    execute: async (params) => {
      if (!(await willRestore(attempt, undoneId, params))) {
        refuseHalfMigrated(record);
        return params.onProgress(100, 'the chain data is left as it is');
      }
      await ensureStopped(params);
      await checkpoints.restore(undoneId, record.attemptId);
    },
    compensate: async (params) => {
      await ensureStopped(params);
      await checkpoints.revert(undoneId, record.attemptId);
    },
  };
  return [verify, restore];
}
