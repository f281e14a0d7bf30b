import { AgentError } from '../../errors/agent-error.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { startAndWatch, startTimeoutMs } from './start-and-watch.ts';
import { requireStopConditions, waitOutStop } from './stop-conditions.ts';

/** Stops the node so that its files can be replaced, and keeps it stopped across a power loss. */
export const stopNode: UpgradeAction = {
  name: 'stop_node',
  timeoutMs: ({ budgets }) => budgets.stopMs,
  // A service that an operator stopped is not held yet, and could start half upgraded at the next boot.
  isAlreadyDone: async ({ runtime }) => {
    const { state, held } = await runtime.status();
    return state === 'stopped' && held;
  },
  precondition: requireStopConditions,
  execute: async ({ runtime, signal }) => {
    await runtime.hold(); // first, so that only a deliberate start can bring it up
    await runtime.stop(signal);
  },
  compensate: async (params) => {
    const { runtime, before, budgets } = params;
    const { state } = await runtime.status();
    // One that is running or starting never got the request to stop.
    if (state === 'stopping') await waitOutStop(params);
    else if (state !== 'running' && state !== 'starting') await runtime.waitUntilGone(new AbortController().signal);
    await runtime.reloadDaemon(AbortSignal.timeout(budgets.reloadMs)); // after the files are back, before the start
    if (!before.wantedRunning) return runtime.release(); // an operator had stopped it: it stays stopped
    await startPrevious(params);
  },
  undoTimeoutMs: () => null,
  undoneLast: true,
};

/** If the node was already down before the upgrade, the undo does not fail when it stays down. */
async function startPrevious(params: ActionParams): Promise<void> {
  const { before, budgets, noteUndo } = params;
  const signal = AbortSignal.timeout(startTimeoutMs(budgets));
  try {
    const result = await startAndWatch({ ...params, signal }, before.installedChecksum);
    if (result === 'activating') noteUndo?.('the previous version is installed again and is still starting');
  } catch (error) {
    if (!(before.crashed && error instanceof AgentError && error.code === 'start_failed')) throw error;
    noteUndo?.(
      `the previous version is installed again, but the node is down, as it was before the upgrade (${error.message})`,
    );
  }
}
