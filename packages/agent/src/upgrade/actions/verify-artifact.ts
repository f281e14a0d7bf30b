import { AgentError } from '../../errors/agent-error.ts';
import type { ArtifactHandle } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { withinBudget } from '../executor/time-limit.ts';
import { requireMigrationSpace } from './stop-conditions.ts';
import { knownArtifact, requireWantedChecksum } from './wanted-checksum.ts';

/** Checks the new artifact as far as possible before the node is stopped. Staging uses it, and makes no backup. */
export const verifyOnly: UpgradeAction = {
  name: 'verify_artifact',
  timeoutMs: ({ budgets }) => budgets.verifyMs,
  // safe to repeat, and worth it
  isAlreadyDone: async () => false,
  check: async (params) => {
    await params.runtime.requireReady();
    await requireMigrationSpace(params);
    return {};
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
  await runtime.requireReady();
  // A shortage that may pass must not disarm a fork. The stop checks again.
  if (!params.atFork) await requireMigrationSpace(params);
  const handle = await runtime.findAcquiredArtifact(knownArtifact(params));
  if (handle !== null) await runtime.verifyArtifact(handle, signal);
  if (handle !== null || (await runtime.isArtifactInstalled(requireWantedChecksum(params)))) return handle;
  throw new AgentError(
    'artifact_missing',
    `the downloaded ${artifact.name} was removed before it could be verified: try again`,
  );
}
