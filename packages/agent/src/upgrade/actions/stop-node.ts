import { AgentError } from '../../agent-error.ts';
import type { ActionParams, UpgradeAction } from '../action.ts';
import { startAndWatch, startTimeoutMs } from './start-and-watch.ts';
import { waitOutStop } from './wait-out-stop.ts';

/** Stops the node so that its files can be replaced, and keeps it down through a power cut. */
export const stopNode: UpgradeAction = {
  name: 'stop_node',
  timeoutMs: ({ budgets }) => budgets.stopMs,
  // a service that an operator stopped isn't held yet, and could come up half changed at the next boot
  isAlreadyDone: async ({ runtime }) => {
    const { state, held } = await runtime.status();
    return state === 'stopped' && held;
  },
  execute: async ({ runtime, signal }) => {
    await runtime.hold(); // before the stop: from here on nothing but a deliberate start brings it up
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

/** A node that was down before the upgrade and is down after the undo is as it was found: that undo has not failed. */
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
