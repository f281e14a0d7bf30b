import type { RunState } from '@hoodcloud/domain/guards/run-intent';
import { AgentError } from '../errors/agent-error.ts';
import { awaitFirstKey, type KeyWait, SCRIPT_MS } from './first-key.ts';
import { keepDown } from './keep-down.ts';
import type { ManagedService, StartCheck } from './managed-service.ts';
import { endEachUntil, stopService } from './stop-service.ts';

/**
 * Only the new process shows which key a script or a mount has given it. So this watches it from its first moment, and
 * ends it if that is another node's key.
 * @param start its signal aborts in that case
 * @throws AgentError `key_replaced` | `key_unconfirmed`; the node then stays down
 */
export async function unlessForeignKey<Result>(
  service: ManagedService,
  check: StartCheck | null,
  wait: KeyWait,
  start: (calledOff: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { runtime, keys } = service.parts;
  const calledOff = new AbortController();
  if (!check || (await hasItsKey(service, check))) return start(calledOff.signal);
  const forget = keys?.snapshot?.();
  const starting = start(calledOff.signal);
  const found = await awaitFirstKey(service, check, starting, wait);
  if (found === null) return starting;
  calledOff.abort();
  const state = found === 'unseen' ? 'stopped' : 'key_replaced';
  const stopping = stopForKey(service, state, starting);
  // A heartbeat may have taken that process for a person's start, and the key for the node's own.
  await endEachUntil(service, check, stopping, found === 'unseen' ? undefined : found).finally(forget);
  await service.set(state);
  await keepDown(service);
  if (found === 'unseen') {
    throw new AgentError(
      'key_unconfirmed',
      `${runtime.serviceName()} was stopped, because it failed for five minutes before its node showed a key, and a later try could load a validator's key unnoticed: see its log, remove the cause, and run \`hoodcloud-agent start-node\``,
    );
  }
  throw new AgentError(
    'key_replaced',
    `${runtime.serviceName()} was stopped at once, because it began with another validator key than before (${found.key}), and that key may be in use elsewhere: check its unit, start script and key files before you start it. \`hoodctl node list\` shows which node signs. Only if none runs with that key, use \`hoodcloud-agent start-node --force\``,
  );
}

async function stopForKey(service: ManagedService, state: RunState, starting: Promise<unknown>): Promise<void> {
  const stop = { purpose: 'ban', signal: AbortSignal.timeout(SCRIPT_MS) } as const;
  await service.set(state);
  await Promise.allSettled([stopService(service, stop), starting]);
  // The end of the start may have lifted the hold.
  await stopService(service, stop);
}

/** Whoever has started the node meanwhile has chosen its key. */
async function hasItsKey({ parts }: ManagedService, check: StartCheck): Promise<boolean> {
  const status = await parts.runtime.status();
  return status.state === 'running' && (await check(status).catch(() => 'unknown')) !== 'unknown';
}
