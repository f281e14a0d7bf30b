import { setTimeout as sleep } from 'node:timers/promises';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import { noteProgress } from '../host/work-progress.ts';
import { isGone, type RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import type { ForeignKey, ManagedService, StartCheck } from './managed-service.ts';
import type { Start } from './watch-node.ts';

/** A node needs a second or more to load its data and reach its peers. */
export const POLL_MS = 100;
/** How long a script may take to start the node. */
export const SCRIPT_MS = 300_000;

/** The signal aborts at the start's own timeout. */
export interface KeyWait extends Pick<Start, 'signal' | 'onProgress'> {
  readonly purpose: Purpose;
}

/**
 * Follows a start until it is over and its node has shown a key, or cannot be expected any more. A start that has failed
 * may leave its script at work.
 * @returns another node's key; `unseen` if the runtime would go on restarting a script that nobody watches; else null
 */
export async function awaitFirstKey(
  service: ManagedService,
  check: StartCheck,
  starting: Promise<unknown>,
  { signal, onProgress, purpose }: KeyWait,
): Promise<ForeignKey | 'unseen' | null> {
  const { runtime, keys } = service.parts;
  const isStandby = keys?.isStandby?.() === true;
  const isLastTry = purpose === 'undo' || purpose === 'by_hand';
  const outcome = starting.then(
    () => 'started',
    () => 'failed',
  );
  const endMs = performance.now() + SCRIPT_MS;
  let suspect = 0;
  let earlyRestarts = 0;
  let hadOwnKey = false;
  let last: RuntimeStatus | null = null;
  let atStart: RuntimeStatus | null = null;
  for (; ; await sleep(suspect === 0 ? POLL_MS : POLL_MS / 2)) {
    const soFar = await Promise.race([outcome, 'starting']);
    const status = await runtime.status().catch((error: unknown) => (isGone(error) ? ('gone' as const) : null));
    // The processes can be read while their service manager cannot.
    last = status === 'gone' ? null : (status ?? last);
    const seen = last === null ? 'unknown' : await check(last).catch(() => 'unknown' as const);
    // A second look tells the node from a launcher that is about to become another program.
    if (typeof seen === 'object' && seen.pid === suspect) return seen;
    suspect = typeof seen === 'object' ? seen.pid : 0;
    hadOwnKey ||= seen === 'own';
    if (suspect !== 0 || soFar === 'starting') continue;
    if (seen === 'own' || status === 'gone' || (status && hasEnded(status))) return null;
    const hasFailed = soFar === 'failed';
    // Neither an undo nor the news that a signer is down should wait for a script that keeps failing.
    const awaitsRetries = !hadOwnKey && isStandby && (!hasFailed || isLastTry);
    const isOver = status && !mayStillCome(status, atStart ?? status, signal.aborted || hasFailed, awaitsRetries);
    if (isOver && hasFailed) return null;
    const isDue = performance.now() > endMs;
    // One that failed only at first may be making progress now.
    const keepsFailing = status !== null && (status.state === 'waiting_restart' || status.restarts > earlyRestarts);
    if (isDue && !isOver && isLastTry && keepsFailing) return 'unseen';
    if (isOver || isDue) break;
    if (status && performance.now() < endMs - SCRIPT_MS / 2) earlyRestarts = status.restarts;
    if (status && !atStart) onProgress(0, "Waiting for the node's own process, to see which validator key it gets.");
    atStart ??= status;
    noteProgress(); // this wait has a limit of its own
  }
  onProgress(0, `Warning: the node of ${runtime.serviceName()} has not appeared, so its key was not checked.`);
  return null;
}

/** While systemd cleans up after a failed start, the unit looks as if it were being stopped, but it is tried again. */
function hasEnded({ wantedRunning, state }: RuntimeStatus): boolean {
  return !wantedRunning && state !== 'stopping';
}

/** A service counts as started while its script is still at work. That may run the node's binary for other tasks. */
function mayStillCome(status: RuntimeStatus, atStart: RuntimeStatus, isLate: boolean, awaitsRetries: boolean): boolean {
  const hasCrashed = status.crashed || status.state === 'waiting_restart' || status.restarts !== atStart.restarts;
  if (hasCrashed || status.state === 'stopping') return awaitsRetries && status.state !== 'stopped';
  return !(isLate && status.nodeProcess && !status.companions?.some((one) => one.wantedRunning && !one.nodeProcess));
}
