import { AgentError, isOutage } from '../../errors/agent-error.ts';
import { startNewRelease } from '../../lifecycle/start-again.ts';
import { startService, startTimeoutMs } from '../../lifecycle/start-service.ts';
import { requireRestartable, stopService, whyStaysDown } from '../../lifecycle/stop-service.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { rewrittenConfigs } from './edited-configs.ts';
import { LOCK_WAIT_MS, lockInstaller, requireStopConditions, waitOutStop } from './stop-conditions.ts';
import { requireWantedChecksum } from './wanted-checksum.ts';

const SETTLE_MS = 10_000;

/** Starts the node on the new artifact, if it is meant to run. */
export const startNode: UpgradeAction = {
  name: 'start_node',
  timeoutMs: ({ budgets }) => startTimeoutMs(budgets),
  isAlreadyDone: async (params) => {
    // After a crash it may not have been watched for long enough. Starting a running service only watches it.
    if (params.inDoubt || (await params.runtime.isHeld?.())) return false;
    const { held, state, runningChecksum } = await params.runtime.status();
    // What runs counts, not what was started, because `Restart=always` may have restarted the old version.
    return !held && state === 'running' && runningChecksum === requireWantedChecksum(params);
  },
  execute: async (params) => {
    const mayHaveRun = await wasInterruptedAfterLaunch(params);
    // A node that is still activating goes on to the health check, which knows how long its migration may take.
    const request = { ...params, wanted: requireWantedChecksum(params) };
    // An unreadable checkpoint must not undo a good start.
    const isOneWay = async (): Promise<boolean> => (await params.isOneWay?.().catch(() => true)) === true;
    const onRepeat = (failedStart: string): void => params.learn({ failedStart });
    const result = await startNewRelease(params.service, request, isOneWay, onRepeat);
    params.learn({
      wasStarted: result !== 'left_down' || mayHaveRun,
      rewrittenConfigs: await rewrittenConfigs(params),
    });
    // Files that stay are removed before the next download, and must not undo a good start.
    await params.runtime.removeReplaced?.().catch(() => undefined);
  },
  compensate: async (params) => {
    // The failed version may still serve meanwhile. If the wait ends in vain, the restore waits again.
    await lockInstaller(params, LOCK_WAIT_MS).catch(() => undefined);
    try {
      const { service, budgets, noteUndo } = params;
      await stopService(service, { purpose: 'undo', signal: AbortSignal.timeout(budgets.stopMs), noteUndo });
    } catch (error) {
      if (!(error instanceof AgentError) || error.code !== 'stop_overrun') throw error;
      await waitOutStop(params);
    }
  },
  undoTimeoutMs: () => null,
};

/** Its release may have crashed unseen, so it needs a health check even if it must now stay down. */
async function wasInterruptedAfterLaunch({ inDoubt, before, runtime, service }: ActionParams): Promise<boolean> {
  if (!inDoubt || !before.wantedRunning) return false;
  // A start first lifts the attempt's hold.
  return !(await runtime.status()).held || (await service.stored()).isFenced === true;
}

/** Stops the node so that its files can be replaced, and keeps it stopped across a power loss. */
export const stopNode: UpgradeAction = {
  name: 'stop_node',
  timeoutMs: ({ budgets }) => budgets.stopMs,
  // A service that an operator stopped is not held yet, and could start half upgraded at the next boot.
  isAlreadyDone: async ({ runtime, service }) => {
    const { state, held } = await runtime.status();
    return state === 'stopped' && held && !(await service.stored()).isFenced;
  },
  check: async (params) => ({ notes: [...(await stayDownNotes(params)), ...(await signCheckNotes(params))] }),
  precondition: requireStopConditions,
  execute: (params) => stopService(params.service, params),
  compensate: async (params) => {
    const { runtime, budgets, elapsedMs = 0 } = params;
    const { state } = await runtime.status();
    // One that is running or starting never got the request to stop.
    if (state === 'stopping') {
      // An outage ends the step before its timeout, and the runtime then needs a moment to see that the process has ended.
      const leftMs = Math.max(budgets.stopMs - elapsedMs, Math.min(budgets.stopMs, SETTLE_MS));
      await runtime.waitUntilGone(AbortSignal.timeout(Math.ceil(leftMs))).catch((error: unknown) => {
        if (isOutage(error)) throw error;
        return waitOutStop(params);
      });
    } else if (state !== 'running' && state !== 'starting') await runtime.waitUntilGone(new AbortController().signal);
    await runtime.reloadDaemon(AbortSignal.timeout(budgets.reloadMs)); // after the files are back, before the start
    await startPrevious(params);
  },
  undoTimeoutMs: () => null,
  undoneLast: true,
};

async function signCheckNotes({ doubleSignCheck, before }: ActionParams): Promise<string[]> {
  const blocks = (await doubleSignCheck?.blocks(before.mainPid)) ?? 0;
  if (blocks === 0) return [];
  return [
    `With its double_sign_check_height, a validator signs again only after ${blocks} blocks without it. Set that to 0 first if the chain cannot make blocks without this node.`,
  ];
}

/** @throws AgentError if the node must not be restarted at all */
async function stayDownNotes({ service, runtime, budgets, purpose }: ActionParams): Promise<string[]> {
  await requireRestartable(service, 'named', budgets.stableMs);
  // In the plan of a fork, a node that has exited may have halted for it.
  const why = await whyStaysDown(service, purpose === 'arming' ? 'halt' : 'attempt');
  if (why === null) return [];
  return [`${runtime.serviceName()} will not be started, because ${why}.`];
}

/** If the node was already down before the upgrade, the undo does not fail when it stays down. */
async function startPrevious(params: ActionParams): Promise<void> {
  const { service, before, noteUndo } = params;
  try {
    const result = await startService(service, { ...params, purpose: 'undo', wanted: before.installedChecksum });
    if (result === 'activating') noteUndo?.('the previous version is installed again and is still starting');
  } catch (error) {
    if (!(before.crashed && error instanceof AgentError && error.code === 'start_failed')) throw error;
    noteUndo?.(
      `the previous version is installed again, but the node is down, as it was before the upgrade (${error.message})`,
    );
  }
}
