import { AgentError } from '../../errors/agent-error.ts';
import type { ArtifactHandle } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionParams, Findings, UpgradeAction } from '../executor/action.ts';
import { UNDO_TIMEOUT_MS, withinBudget } from '../executor/time-limit.ts';
import { ensureStopped, lockInstaller, requireMigrationSpace } from './stop-conditions.ts';
import { knownArtifact, requireAcquired, requireWantedChecksum, wantedChecksum } from './wanted-checksum.ts';

const MB = 1024 * 1024;
const LONGEST_TRIAL_OUTPUT = 2_000;

/** Downloads the new artifact to where a rename can install it, without touching the node. */
export const acquireArtifact: UpgradeAction = {
  name: 'acquire_artifact',
  timeoutMs: ({ budgets }) => budgets.acquireMs,
  isAlreadyDone: async (params) => {
    const handle = await params.runtime.findAcquiredArtifact(knownArtifact(params));
    const checksum = handle?.installedChecksum ?? wantedChecksum(params);
    if (checksum === null) return false;
    // In a config-only or repeated upgrade, the artifact is already installed.
    if (handle === null && !(await params.runtime.isArtifactInstalled(checksum))) return false;
    params.learn({ installedChecksum: checksum });
    return true;
  },
  check,
  execute: async (params) => {
    const { runtime, artifact, earlierBackupDirs, signal, learn, onProgress } = params;
    await check(params);
    const handle = await runtime.acquireArtifact(artifact, {
      signal,
      budgetMs: params.budgets.acquireMs,
      backupDirs: earlierBackupDirs,
      onProgress: ({ receivedBytes, totalBytes }) => {
        if (totalBytes === null) return onProgress(0, `downloaded ${Math.floor(receivedBytes / MB)} MB`);
        const note = `downloaded ${Math.floor(receivedBytes / MB)} of ${Math.ceil(totalBytes / MB)} MB`;
        onProgress(Math.floor((100 * receivedBytes) / Math.max(1, totalBytes)), note);
      },
    });
    learn({ installedChecksum: handle.installedChecksum });
  },
  compensate: ({ runtime, artifact }) => runtime.discardArtifact(artifact),
  undoOnlyCleansUp: true,
};

async function check({ runtime, artifact, signal, earlierBackupDirs: backupDirs }: ActionParams): Promise<Findings> {
  return { notes: (await runtime.checkArtifact?.(artifact, { signal, backupDirs })) ?? [] };
}

/** Swaps the artifact. */
export const installArtifact: UpgradeAction = {
  name: 'install_artifact',
  timeoutMs: ({ budgets }) => budgets.installMs,
  isAlreadyDone: (params) => params.runtime.isArtifactInstalled(requireWantedChecksum(params)),
  execute: async (params) => {
    await ensureStopped(params);
    const handle = await requireAcquired(params);
    await params.runtime.installArtifact(handle, params.backupDir, params.signal);
  },
  compensate: async (params) => {
    const { runtime, backupDir, budgets } = params;
    // The node is down, and giving up would leave it down when the lock is free again.
    await lockInstaller(params, Number.POSITIVE_INFINITY);
    await withinBudget('undo of install_artifact', Math.max(budgets.installMs, UNDO_TIMEOUT_MS), (signal) =>
      runtime.restoreArtifact(backupDir, signal),
    );
  },
  undoTimeoutMs: () => null,
};

/** Checks the new artifact as far as possible before the node is stopped. Staging uses it, and makes no backup. */
export const verifyOnly: UpgradeAction = {
  name: 'verify_artifact',
  timeoutMs: ({ budgets }) => budgets.verifyMs,
  // safe to repeat, and worth it
  isAlreadyDone: async () => false,
  check: async (params) => {
    await params.runtime.requireReady(params.artifact);
    await requireMigrationSpace(params);
    if (params.freeSpace?.dataDir !== null) return {};
    const needs = `the migration needs ${params.freeSpace.bytes / 1e9} GB of free space`;
    return { notes: [`${needs}, but the agent cannot measure a pod's volume: check it before the upgrade`] };
  },
  execute: async (params) => {
    await verify(params);
  },
  // it changed nothing
  compensate: async () => undefined,
};

/** Also completes the backup of a release of several files, because only the download shows which files it replaces. */
export const verifyArtifact: UpgradeAction = {
  ...verifyOnly,
  timeoutMs: ({ budgets }) => budgets.verifyMs + budgets.backupMs,
  execute: async (params) => {
    const { runtime, budgets, backupDir } = params;
    const handle = await withinBudget(verifyOnly.name, budgets.verifyMs, (signal) => verify({ ...params, signal }));
    if (handle === null) return;
    await withinBudget('backup_state', budgets.backupMs, async (signal) =>
      runtime.backUpReplaced?.(handle, backupDir, signal),
    );
  },
};

/** @returns null if the artifact is already installed */
async function verify(params: ActionParams): Promise<ArtifactHandle | null> {
  const { runtime, artifact, signal } = params;
  await runtime.requireReady(artifact);
  // A shortage that may pass must not disarm a fork. The stop checks again.
  if (params.purpose !== 'fork') await requireMigrationSpace(params);
  const handle = await runtime.findAcquiredArtifact(knownArtifact(params));
  if (handle === null && !(await runtime.isArtifactInstalled(requireWantedChecksum(params)))) {
    throw new AgentError(
      'artifact_missing',
      `the downloaded ${artifact.name} was removed before it could be verified: try again`,
    );
  }
  const output = await (handle === null ? installedVersion(params) : runtime.verifyArtifact(handle, signal));
  if (output) params.learn({ trialOutput: output.slice(0, LONGEST_TRIAL_OUTPUT) });
  return handle;
}

/** The old binary may have been given a new label. A halted chain does not wait for the answer. */
async function installedVersion({
  runtime,
  artifact: { versionArgs },
  purpose,
  signal,
}: ActionParams): Promise<string | null> {
  return versionArgs && purpose !== 'fork' ? (runtime.installedOutput?.(versionArgs, signal) ?? null) : null;
}
