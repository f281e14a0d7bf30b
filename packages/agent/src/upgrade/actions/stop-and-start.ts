import { AgentError } from '../../errors/agent-error.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { startAndWatch, startTimeoutMs } from './start-and-watch.ts';
import { LOCK_WAIT_MS, lockInstaller, requireStopConditions, waitOutStop } from './stop-conditions.ts';
import { requireWantedChecksum } from './wanted-checksum.ts';

/** Starts the node on the new artifact, unless somebody had stopped it. */
export const startNode: UpgradeAction = {
  name: 'start_node',
  timeoutMs: ({ budgets }) => startTimeoutMs(budgets),
  isAlreadyDone: async (params) => {
    if (await params.runtime.isHeld?.()) return false;
    const status = await params.runtime.status();
    if (!params.before.wantedRunning) return !status.held; // left stopped, and its operator can start it
    // After a crash it may not have been watched for long enough. Starting a running service only watches it.
    const isUp = !params.inDoubt && !status.held && status.state === 'running';
    // What runs counts, not what was started, because `Restart=always` may have restarted the old version.
    return isUp && status.runningChecksum === requireWantedChecksum(params);
  },
  execute: async (params) => {
    // A node that is still activating goes on to the health check, which knows how long its migration may take.
    if (params.before.wantedRunning) await startAndWatch(params, requireWantedChecksum(params));
    else await params.runtime.release();
    // Files that stay are removed before the next download, and must not undo a good start.
    await params.runtime.removeReplaced?.().catch(() => undefined);
  },
  compensate: async (params) => {
    const { runtime, budgets } = params;
    // The failed version may still serve meanwhile. If the wait ends in vain, the restore waits again.
    await lockInstaller(params, LOCK_WAIT_MS).catch(() => undefined);
    await runtime.hold(); // files are about to change again
    try {
      await runtime.stop(AbortSignal.timeout(budgets.stopMs));
    } catch (error) {
      if (!(error instanceof AgentError) || error.code !== 'stop_overrun') throw error;
      await waitOutStop(params);
    }
  },
  undoTimeoutMs: () => null,
};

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
