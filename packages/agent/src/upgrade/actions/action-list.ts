import type { VendorHook } from '@hoodcloud/domain/state/vendor-hook';
import type { UpgradeAction } from '../executor/action.ts';
import { acquireArtifact } from './acquire-artifact.ts';
import { backupState } from './backup-state.ts';
import { dutyQuestion } from './duty-question.ts';
import { withHostCheck } from './host-check.ts';
import { installArtifact } from './install-artifact.ts';
import { withProbeCheck } from './probe-check.ts';
import { reloadDaemon } from './reload-daemon.ts';
import { startNode } from './start-node.ts';
import { stopNode } from './stop-node.ts';
import { vendorHookAction } from './vendor-hook.ts';
import { verifyArtifact } from './verify-artifact.ts';
import { writeConfigs } from './write-configs.ts';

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
