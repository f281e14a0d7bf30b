import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { UpgradeAction } from '../executor/action.ts';
import { acquireArtifact, installArtifact, verifyArtifact, verifyOnly } from './artifact-actions.ts';
import { backupState, checkBeforeBackup } from './backup-state.ts';
import { dutyQuestion } from './duty-question.ts';
import { withHostCheck, withProbeCheck } from './early-checks.ts';
import { startNode, stopNode } from './stop-and-start.ts';
import { vendorHookAction } from './vendor-hook.ts';
import { reloadDaemon, writeConfigs } from './write-configs.ts';

/** The eight primitives in their order; the same for every chain and every runtime (spec "Action Primitives"). */
export const UPGRADE_ACTIONS: readonly UpgradeAction[] = [
  withHostCheck(withProbeCheck(backupState)),
  acquireArtifact,
  verifyArtifact,
  stopNode,
  installArtifact,
  writeConfigs,
  reloadDaemon,
  startNode,
];

/** The hooks that a confirmation runs. */
export function actionsOfConfirmation(hooks: readonly VendorHook[]): readonly UpgradeAction[] {
  return hooks.filter(({ at }) => at === 'after_health').map(vendorHookAction);
}

/** Every action that an attempt may have started, for its undo. */
export function undoableActions(hooks: readonly VendorHook[]): readonly UpgradeAction[] {
  return [...actionsWith(hooks), ...actionsOfConfirmation(hooks)];
}

/** The actions of an attempt, with its hooks in between. */
export function actionsWith(hooks: readonly VendorHook[]): readonly UpgradeAction[] {
  if (hooks.length === 0) return UPGRADE_ACTIONS;
  const at = (point: VendorHook['at']) => hooks.filter((hook) => hook.at === point).map(vendorHookAction);
  // Duty checks run last, so that the stop follows immediately.
  const questions = hooks.filter((hook) => hook.at === 'duty').map(dutyQuestion);
  return UPGRADE_ACTIONS.flatMap((action) => {
    if (action === stopNode) return [...at('before_stop'), ...questions, action, ...at('before_install')];
    if (action === startNode) return [...at('after_install'), action];
    return [action];
  });
}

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

/**
 * Lets `due` abort the actions before the stop, so that a slow download or a long duty does not keep a halted node from
 * its swap. Once the node is being stopped, the attempt runs to its end.
 */
export function givingWay(actions: readonly UpgradeAction[], due: AbortSignal | undefined): readonly UpgradeAction[] {
  if (due === undefined) return actions;
  const stop = actions.findIndex(({ name }) => name === 'stop_node');
  return actions.map((action, index) => (stop !== -1 && index >= stop ? action : abortable(action, due)));
}

function abortable(action: UpgradeAction, due: AbortSignal): UpgradeAction {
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
