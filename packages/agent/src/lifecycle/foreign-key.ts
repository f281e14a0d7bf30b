import { setTimeout as sleep } from 'node:timers/promises';
import { timeoutSignal } from '@hoodcloud/domain/network/timeout-signal';
import { AgentError } from '../errors/agent-error.ts';
import { sendSignal } from '../host/process-table.ts';
import { noteProgress } from '../host/work-progress.ts';
import type { RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import { keepDown } from './keep-down.ts';
import type { ForeignKey, ManagedService, StartCheck } from './managed-service.ts';
import { stopService } from './stop-service.ts';
import type { Start } from './watch-node.ts';

/** A node needs a second or more to load its data and reach its peers. */
const POLL_MS = 100;
/** How long a script may take to start the node. */
const SCRIPT_MS = 300_000;

/** The signal aborts at the start's own timeout. */
type Limits = Pick<Start, 'signal' | 'onProgress'>;

/**
 * Only the new process shows which key a script or a mount has given it. So this watches it from its first moment, and
 * ends it if that is another node's key.
 * @param start its signal aborts in that case
 * @throws AgentError `key_replaced`; the node then stays down
 */
export async function unlessForeignKey<Result>(
  service: ManagedService,
  check: StartCheck | null,
  limits: Limits,
  start: (calledOff: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { runtime, keys } = service.parts;
  const calledOff = new AbortController();
  if (!check || (await hasItsKey(service, check))) return start(calledOff.signal);
  const forget = keys?.snapshot?.();
  const starting = start(calledOff.signal);
  const found = await lookUntil(service, check, starting, limits);
  if (found === null) return starting;
  calledOff.abort();
  // The runtime's own stop may take longer than the node's first vote.
  sendSignal(found.pid, 'SIGTERM');
  // A heartbeat may have taken that process for a person's start, and the key for the node's own.
  await endEachUntil(service, check, stopForKey(service, starting)).finally(() => forget?.());
  await service.set('key_replaced');
  await keepDown(service);
  throw new AgentError(
    'key_replaced',
    `${runtime.serviceName()} was stopped at once, because it began with another validator key than before (${found.key}), and that key may be in use elsewhere: check its unit, start script and key files before you start it. \`hoodctl node list\` shows which node signs. Only if none runs with that key, use \`hoodcloud-agent start-node --force\``,
  );
}

async function stopForKey(service: ManagedService, starting: Promise<unknown>): Promise<void> {
  const stop = { purpose: 'ban', signal: timeoutSignal(SCRIPT_MS) } as const;
  await service.set('key_replaced');
  await Promise.allSettled([stopService(service, stop), starting]);
  // The end of the start may have lifted the hold.
  await stopService(service, stop);
}

/**
 * Docker may restart the script before the hold is in place. And a container's first process ignores a signal until it
 * has a handler for it, so the stop's one signal may be lost.
 */
async function endEachUntil({ parts }: ManagedService, check: StartCheck, stopping: Promise<void>): Promise<void> {
  const stopped = stopping.then(() => true);
  while (!(await Promise.race([stopped, sleep(POLL_MS, false)]))) {
    const seen = await parts.runtime
      .status()
      .then(check)
      .catch(() => 'unknown');
    if (typeof seen === 'object') sendSignal(seen.pid, 'SIGTERM');
    noteProgress(); // the stop has a limit of its own
  }
}

/** Whoever has started the node meanwhile has chosen its key. */
async function hasItsKey({ parts }: ManagedService, check: StartCheck): Promise<boolean> {
  const status = await parts.runtime.status();
  return status.state === 'running' && (await check(status).catch(() => 'unknown')) !== 'unknown';
}

async function lookUntil(
  { parts }: ManagedService,
  check: StartCheck,
  starting: Promise<unknown>,
  { signal, onProgress }: Limits,
): Promise<ForeignKey | null> {
  const outcome = starting.then(
    () => 'started',
    () => 'failed',
  );
  const endMs = performance.now() + SCRIPT_MS;
  let suspect = 0;
  let last: RuntimeStatus | null = null;
  let atStart: RuntimeStatus | null = null;
  for (; ; await sleep(suspect === 0 ? POLL_MS : POLL_MS / 2)) {
    const soFar = await Promise.race([outcome, 'starting']);
    const status = await parts.runtime.status().catch(() => null);
    // The processes can be read while their service manager cannot.
    last = status ?? last;
    const seen = last === null ? 'unknown' : await check(last).catch(() => 'unknown' as const);
    // A second look tells the node from a launcher that is about to become another program.
    if (typeof seen === 'object' && seen.pid === suspect) return seen;
    suspect = typeof seen === 'object' ? seen.pid : 0;
    if (suspect !== 0 || soFar === 'starting') continue;
    if (seen === 'own' || status?.wantedRunning === false) return null;
    // A start that has failed, for example at its timeout, may leave its script at work.
    const hasFailed = soFar === 'failed';
    const isOver = status !== null && !mayStillCome(status, atStart ?? status, signal.aborted || hasFailed);
    if (isOver && hasFailed) return null;
    if (isOver || performance.now() > endMs) break;
    if (status && !atStart) onProgress(0, "Waiting for the node's own process, to see which validator key it gets.");
    atStart ??= status;
    noteProgress(); // this wait has a limit of its own
  }
  onProgress(0, `Warning: the node of ${parts.runtime.serviceName()} has not appeared, so its key was not checked.`);
  return null;
}

/** A service counts as started while its script is still at work. That may run the node's binary for other tasks. */
function mayStillCome(status: RuntimeStatus, atStart: RuntimeStatus, isLate: boolean): boolean {
  if (status.crashed || status.restarts !== atStart.restarts) return false;
  return !(isLate && status.nodeProcess && !status.companions?.some((one) => one.wantedRunning && !one.nodeProcess));
}
