import { setTimeout as sleep } from 'node:timers/promises';
import { commandLineOf } from '../../host/process-table.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import { readSettings } from '../../runtime/cosmovisor/settings.ts';
import type { Cosmovisor, CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import type { ActionParams } from '../executor/action.ts';

const POLL_MS = 100;
/** If the old binary runs this much longer than Cosmovisor's settings explain, nothing is going to switch it. */
const REACTION_MS = 10_000;

/**
 * Waits while Cosmovisor stops the node, copies its data, switches and runs `pre-upgrade`. There is no timeout for the
 * copy, which can take hours. Returns when the new binary runs, or when Cosmovisor has exited or does not act.
 */
export async function awaitSwitch(
  cosmovisor: Cosmovisor,
  { planName, move, settings }: CosmovisorFork,
  { runtime, budgets, signal, onProgress }: ActionParams,
): Promise<void> {
  const first = await runtime.status();
  const { delayMs } = await readSettings(first.nodeProcess?.pid ?? first.mainPid);
  const beganAtMs = performance.now();
  let busyAtMs = beganAtMs;
  let note = '';
  for (let status = first; isSupervising(status, first); status = await runtime.status()) {
    const nowMs = performance.now();
    const switched = move === null || (await cosmovisor.hasSwitched(move));
    const isPreparing = runsPreUpgrade(status);
    if (switched) {
      if (isPreparing) busyAtMs = nowMs;
      else if (status.nodeProcess || nowMs - busyAtMs >= budgets.startMs) return;
    } else {
      busyAtMs = nowMs;
      // Asked again, because the two readings may lie on both sides of the switch.
      const isIdle = status.nodeProcess
        ? nowMs - beganAtMs >= REACTION_MS + Math.max(delayMs, settings?.delayMs ?? 0)
        : false;
      if ((isIdle || !(await cosmovisor.isDue(planName))) && !(await cosmovisor.hasSwitched(move))) return;
    }
    const next = switched ? 'waiting for Cosmovisor to start the node' : 'waiting for Cosmovisor to back up and switch';
    if (next !== note) onProgress(0, next);
    note = next;
    await sleep(POLL_MS, undefined, { signal });
  }
}

/** The same supervisor is still at work. A service that runs the binary directly has none. */
function isSupervising({ state, mainPid, nodeProcess }: RuntimeStatus, first: RuntimeStatus): boolean {
  if (state === 'stopping') return true; // It cannot be started again before its processes are gone.
  return state === 'running' && mainPid === first.mainPid && nodeProcess?.pid !== mainPid;
}

function runsPreUpgrade({ nodeProcess }: RuntimeStatus): boolean {
  const commandLine = nodeProcess ? commandLineOf(nodeProcess.pid) : '';
  // Null: it has just exited, so it was not the node that stays.
  return commandLine === null || commandLine.split('\0').includes('pre-upgrade');
}
