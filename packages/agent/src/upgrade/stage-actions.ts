import type { UpgradeAction } from './action.ts';
import { acquireArtifact } from './actions/acquire-artifact.ts';
import { backupState, checkBeforeBackup } from './actions/backup-state.ts';
import { verifyArtifact } from './actions/verify-artifact.ts';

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
export const STAGE_ACTIONS: readonly UpgradeAction[] = [checkConfigs, acquireArtifact, verifyArtifact];
