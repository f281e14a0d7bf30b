import type { UpgradeAction } from '../executor/action.ts';
import { acquireArtifact, verifyOnly } from './artifact-actions.ts';
import { backupState, checkBeforeBackup } from './backup-state.ts';
import { withHostCheck, withProbeCheck } from './early-checks.ts';

export const checkedBackup: UpgradeAction = withHostCheck(withProbeCheck(backupState));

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

/** Lets `due` abort an action that comes before the stop. */
export function abortable(action: UpgradeAction, due: AbortSignal | undefined): UpgradeAction {
  if (due === undefined) return action;
  return {
    ...action,
    execute: async (params) => {
      due.throwIfAborted();
      try {
        await action.execute({ ...params, signal: AbortSignal.any([params.signal, due]) });
      } finally {
        due.throwIfAborted(); // whatever the action made of the abort, this is its cause
      }
    },
  };
}
