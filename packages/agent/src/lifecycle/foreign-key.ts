import { setTimeout as sleep } from 'node:timers/promises';
import { timeoutSignal } from '@hoodcloud/domain/network/timeout-signal';
import { AgentError } from '../errors/agent-error.ts';
import { sendSignal } from '../host/process-table.ts';
import { keepDown } from './keep-down.ts';
import type { ForeignKey, ManagedService, StartCheck } from './managed-service.ts';
import { stopService } from './stop-service.ts';

/** A node needs a second or more to load its data and reach its peers. */
const POLL_MS = 100;
const STOP_MS = 60_000;

/**
 * Only the new process shows which key a script or a mount has given it. So this watches it from its first moment, and
 * ends it if that is another node's key.
 * @param start its signal aborts in that case
 * @throws AgentError `key_replaced`; the node then stays down
 */
export async function unlessForeignKey<Result>(
  service: ManagedService,
  check: StartCheck | null,
  deadline: AbortSignal,
  start: (calledOff: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { runtime, keys } = service.parts;
  const [calledOff, ended] = [new AbortController(), new AbortController()];
  // Whoever has started it meanwhile has chosen its key.
  if (!check || (await runtime.status()).state === 'running') return start(calledOff.signal);
  const forget = keys?.snapshot?.();
  const starting = start(calledOff.signal);
  const settled = Promise.allSettled([starting]).then(() => ended.abort());
  const found = await lookUntil(service, check, ended.signal, deadline);
  if (found === null) return starting;
  calledOff.abort();
  // The runtime's own stop may take longer than the node's first vote.
  sendSignal(found.pid, 'SIGTERM');
  await service.set('key_replaced');
  const stop = (): Promise<void> => stopService(service, { purpose: 'ban', signal: timeoutSignal(STOP_MS) });
  await Promise.allSettled([stop(), settled]);
  // The end of the start may have lifted the hold.
  await stop();
  // A heartbeat may have taken that process for a person's start, and the key for the node's own.
  await forget?.();
  await service.set('key_replaced');
  await keepDown(service);
  throw new AgentError(
    'key_replaced',
    `${runtime.serviceName()} was stopped at once, because it began with another validator key than before (${found.key}), and that key may be in use elsewhere: check its unit, start script and key files before you start it. If no other node runs with that key, use \`hoodcloud-agent start-node --force\``,
  );
}

async function lookUntil(
  { parts }: ManagedService,
  check: StartCheck,
  ended: AbortSignal,
  deadline: AbortSignal,
): Promise<ForeignKey | null> {
  let [suspect, wasOwn] = [0, false];
  for (;;) {
    // If a status fails now, the start reports what is wrong.
    const status = await parts.runtime.status().catch(() => null);
    const seen = status === null ? 'unknown' : await check(status).catch(() => 'unknown' as const);
    // A second look tells the node from a launcher that is about to become another program.
    if (typeof seen === 'object' && seen.pid === suspect) return seen;
    suspect = typeof seen === 'object' ? seen.pid : 0;
    wasOwn ||= seen === 'own';
    // A container counts as started while its entrypoint is still at work.
    const isToCome =
      !wasOwn && status?.state === 'running' && status.nodeProcess === undefined && status.restarts === 0;
    if (ended.aborted && suspect === 0 && (!isToCome || deadline.aborted)) return null;
    await sleep(suspect === 0 ? POLL_MS : POLL_MS / 2);
  }
}
