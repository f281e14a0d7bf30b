import { AgentError } from '../../errors/agent-error.ts';
import type { UpgradeAction } from '../executor/action.ts';
import { startAndWatch, startTimeoutMs } from './start-and-watch.ts';
import { LOCK_WAIT_MS, lockInstaller, waitOutStop } from './stop-conditions.ts';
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
