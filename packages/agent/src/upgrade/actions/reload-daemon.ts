import type { UpgradeAction } from '../executor/action.ts';

/** Makes the runtime read changed definitions. */
export const reloadDaemon: UpgradeAction = {
  name: 'reload_daemon',
  timeoutMs: ({ budgets }) => budgets.reloadMs,
  // safe to repeat
  isAlreadyDone: async () => false,
  leavesNothingInDoubt: () => true,
  execute: ({ runtime, signal }) => runtime.reloadDaemon(signal),
  // A reload here would read the new files, because they are restored later in the undo. The undo of stop_node reloads
  // once everything is restored.
  compensate: async () => undefined,
};
