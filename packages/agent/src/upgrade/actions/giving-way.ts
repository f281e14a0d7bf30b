import type { UpgradeAction } from '../executor/action.ts';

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
