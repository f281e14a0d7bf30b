import type { UpgradeAction } from '../executor/action.ts';
import { acquireArtifact } from './acquire-artifact.ts';
import { backupState, checkBeforeBackup } from './backup-state.ts';
import { withHostCheck } from './host-check.ts';
import { withProbeCheck } from './probe-check.ts';
import { verifyOnly } from './verify-artifact.ts';

/**
 * Staging runs the checks for a backup, but does not make one. Otherwise an undo would lose config edits made between
 * staging and the upgrade.
 */
const checkConfigs: UpgradeAction = {
  ...backupState,
  isAlreadyDone: async () => false,
  execute: checkBeforeBackup,
};

/** The actions that do not need a stopped node, in upgrade order. */
export const STAGE_ACTIONS: readonly UpgradeAction[] = [
  withHostCheck(withProbeCheck(checkConfigs)),
  acquireArtifact,
  verifyOnly,
];

/** A prefetch leaves the checks of the node to the upgrade, which follows soon. */
export const PREFETCH_ACTIONS: readonly UpgradeAction[] = [acquireArtifact, verifyOnly];
