import { basename } from 'node:path';
import { DataRestore } from '@hoodcloud/contracts/wire/agent-v1';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import type { CheckpointPlan, CheckpointRequest } from '../../checkpoint/checkpoint-plan.ts';
import type { Checkpoints } from '../../checkpoint/checkpoints.ts';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import { keepDown } from '../../lifecycle/keep-down.ts';
import type { ActionParams, Component, Findings, UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { RequestedCheckpoint, UpgradeRequest } from '../record/upgrade-request.ts';
import { ensureStopped } from './stop-conditions.ts';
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

/** Adds the steps that save an upgrade's chain data, or restore it in a rollback. They work alike under every runtime. */
export function withCheckpoint(
  actions: readonly UpgradeAction[],
  { checkpoints }: Component,
  record: AttemptRecord,
  { checkpoint: policy }: UpgradeRequest,
  preparedAfter: 'verify_artifact' | 'stop_node' = 'verify_artifact',
): readonly UpgradeAction[] {
  if (policy === null || checkpoints === undefined) return actions;
  const attempt = { checkpoints, record, policy };
  const [beforeStop, afterStop] =
    policy.restores === null ? savingSteps(attempt) : restoringSteps(attempt, policy.restores);
  return actions.flatMap((action) => {
    if (action.name === preparedAfter) return [action, beforeStop];
    if (action.name === 'install_artifact') return [afterStop, action];
    return [policy.restores === null && runsNewRelease(action) ? guarded(action, attempt) : action];
  });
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
      ifPossible(attempt, params, (signal) => checkpoints.prepare(attemptId, requestOf(attempt, params), signal)),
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
      await ifPossible(attempt, params, async (signal) => {
        if (hasSwitched) throw new AgentError('no_checkpoint', 'Cosmovisor had already switched to the new release');
        await checkpoints.take(attemptId, signal);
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
function requestOf({ policy, record }: Attempt, { configFiles, before }: ActionParams): CheckpointRequest {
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
    mainPid: before.mainPid,
    release: before.installedChecksum,
  };
}

/** Unless a checkpoint is required, the upgrade goes on without one, and its step says why. */
async function ifPossible(
  { checkpoints, record, policy }: Attempt,
  params: ActionParams,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { attemptId, progress } = record;
  const { signal, onProgress } = params;
  const limit = AbortSignal.timeout(policy.timeoutMs);
  try {
    await work(AbortSignal.any([signal, limit]));
  } catch (error) {
    const why = limit.aborted
      ? `saving the data took more than ${policy.timeoutMs / 1000} s`
      : describeError(error).message;
    await checkpoints.delete(attemptId); // at once, because the copy may have filled the disk
    // After Cosmovisor's switch, a refusal would start the old release on migrated data.
    if (policy.mode === 'required' && !(await hasCosmovisorSwitched(record, params))) throw impossible(why);
    progress.whyNoCheckpoint = why;
    const step = progress.steps.findLast(({ state }) => state === 'intended');
    if (step !== undefined) step.errorMessage = `no checkpoint: ${why}`;
    onProgress(100, `no checkpoint: ${why}`);
  }
}

function impossible(why: string): AgentError {
  return new AgentError('no_checkpoint', `the manifest requires a checkpoint of the chain data, but ${why}`);
}

async function describePlan(attempt: Attempt, params: ActionParams): Promise<Findings> {
  const { checkpoints, policy } = attempt;
  try {
    return {
      notes: planNotes(await checkpoints.plan(requestOf(attempt, params), params.signal), checkpoints.keepHours),
    };
  } catch (error) {
    const { message } = describeError(error);
    if (policy.mode === 'required') throw impossible(message);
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
    `The checkpoint covers ${some(survey.covered) || 'the data directory'}, and is kept for ${keepHours} hours. Keys and signing state are never restored${keys}. It is no backup against a disk failure.`,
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
      await action.compensate(params);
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

async function restoreOwn(attempt: Attempt, params: ActionParams): Promise<void> {
  const { checkpoints, record } = attempt;
  // A restore that has begun is always finished.
  if (record.progress.keepsData && (await checkpoints.find(record.attemptId))?.state === 'ready') return;
  const why = await obstacleToUndo(attempt);
  if (why !== null) {
    if (wouldDamage(attempt, params)) throw staysDown(why);
    return params.noteUndo?.(`the chain data was not restored, because there is no checkpoint (${why})`);
  }
  await ensureStopped(params);
  await checkpoints.restore(record.attemptId);
  params.noteUndo?.('the chain data was restored from its checkpoint');
}

function restoringSteps({ checkpoints, record, policy }: Attempt, undoneId: string): [UpgradeAction, UpgradeAction] {
  const { restoreData } = policy;
  const isNeeded = needsRestore(policy);
  const willRestore = async (params: ActionParams): Promise<boolean> => {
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
  };
  const always = { timeoutMs: () => RESTORE_MS, isAlreadyDone: async () => false };
  const verify: UpgradeAction = {
    ...always,
    name: 'verify_checkpoint',
    execute: async (params) => void (await willRestore(params)),
    compensate: async () => undefined, // it only reads
  };
  const restore: UpgradeAction = {
    ...always,
    name: 'restore_checkpoint',
    execute: async (params) => {
      if (!(await willRestore(params))) return params.onProgress(100, 'the chain data is left as it is');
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
