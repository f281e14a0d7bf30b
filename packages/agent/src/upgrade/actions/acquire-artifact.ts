import type { ActionParams, Findings, UpgradeAction } from '../executor/action.ts';
import { knownArtifact, wantedChecksum } from './wanted-checksum.ts';

const MB = 1024 * 1024;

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
