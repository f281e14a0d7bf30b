import type { UpgradeAction } from '../executor/action.ts';
import { withinBudget } from '../executor/time-limit.ts';
import { ensureStopped } from './ensure-stopped.ts';
import { lockInstaller } from './stop-conditions.ts';
import { requireAcquired, requireWantedChecksum } from './wanted-checksum.ts';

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
    await withinBudget('undo of install_artifact', budgets.installMs, (signal) =>
      runtime.restoreArtifact(backupDir, signal),
    );
  },
  undoTimeoutMs: () => null,
};
