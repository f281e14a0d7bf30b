import { AgentError } from '../../agent-error.ts';
import type { ActionParams, UpgradeAction } from '../action.ts';
import { startAndWatch, startTimeoutMs } from './start-and-watch.ts';
import { waitOutStop } from './wait-out-stop.ts';
import { requireWantedChecksum } from './wanted-checksum.ts';

/** Starts the node on the new artifact, unless somebody had stopped it. */
export const startNode: UpgradeAction = {
  name: 'start_node',
  timeoutMs: ({ budgets }) => startTimeoutMs(budgets),
  isAlreadyDone: async (params) => {
    const status = await params.runtime.status();
    if (!params.before.wantedRunning) return !status.held; // left stopped, free to be started by its operator
    // in doubt nobody has watched it for long enough: a start of what runs only watches
    return !params.inDoubt && !status.held && status.state === 'running' && runsWanted(params, status.runningChecksum);
  },
  execute: async (params) => {
    if (!params.before.wantedRunning) return params.runtime.release();
    // A node that is still activating goes on to the health check, which knows how long its migration may take.
    await startAndWatch(params, requireWantedChecksum(params));
  },
  compensate: async (params) => {
    const { runtime, budgets } = params;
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

/** Judged by what runs, not by what was started: `Restart=always` may have brought the old one back. */
function runsWanted(params: ActionParams, runningChecksum: string | null): boolean {
  return runningChecksum === requireWantedChecksum(params);
}
