import { setTimeout as sleep } from 'node:timers/promises';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import { type StopOccasion, shouldRun, stateAtStop, whyDown, withState } from '@hoodcloud/domain/guards/run-intent';
import { AgentError } from '../errors/agent-error.ts';
import { bootId, sendSignal } from '../host/process-table.ts';
import { noteProgress } from '../host/work-progress.ts';
import { type RuntimeStatus, ServiceRemoved } from '../runtime/contract/runtime-adapter.ts';
import { isCrashing } from './crash-loop.ts';
import { POLL_MS } from './first-key.ts';
import { endKeyCheck, LOST_KEY, STARTED_IN_HOLD, wasInterrupted } from './key-check.ts';
import type { ForeignKey, ManagedService, Observed, StartCheck } from './managed-service.ts';

/** The limit of a stop whose caller has no budget for it. */
export const STOP_MS = 60_000;

/** `named`: a person was told that the node is down. `halted`: it is down for its fork. */
export type IfDown = 'refuse' | 'named' | 'halted';

export interface Stop {
  /** `ban` keeps a service from being started beside the holder of its key. */
  readonly purpose: Purpose | 'ban';
  readonly ifDown?: IfDown | undefined;
  readonly signal: AbortSignal;
  /** For a stop by hand: the service is also held. */
  readonly holds?: boolean;
  readonly noteUndo?: ((note: string) => void) | undefined;
}

/**
 * The only code that stops a node. It records first what is to become of it, and holds it so that only a deliberate
 * start brings it up, even after a power loss. Safe to repeat.
 * @throws RuntimeError `stop_overrun`
 */
export async function stopService(service: ManagedService, stop: Stop): Promise<void> {
  const { runtime, keys } = service.parts;
  const { purpose, signal } = stop;
  await recordStop(service, stop);
  // The script of the start that has failed may still be at work.
  const check = purpose === 'undo' && keys?.isStandby?.() ? keys.startCheck?.() : null;
  const holds = purpose !== 'by_hand' || stop.holds;
  // A start that is skipped in silence would make an operator think that their standby has taken over.
  const staysDown = async (): Promise<boolean> => purpose === 'ban' || !(await service.shouldRun());
  if (holds) await runtime.hold((await staysDown()) ? 'stays_down' : undefined);
  const stopping = runtime.stop(signal, purpose === 'by_hand');
  await (check ? endEachUntil(service, check, stopping) : stopping);
  // Again, because a hold can refuse only once the processes have ended.
  if (holds && (await staysDown())) await runtime.hold('stays_down');
  // Again, because the agent may have seen it running in between.
  if (purpose === 'by_hand') await service.set('stopped');
  // Already now, because a person may be the next to start it. After a failure, a start tries again.
  const note = await keys?.keepSigningState?.().catch(() => null);
  if (note) stop.noteUndo?.(note);
}

/**
 * Ends each process with another node's key until the service has stopped. Docker may restart a script before the hold
 * is in place, and a container's first process ignores a signal until it has a handler, so the stop's own may be lost.
 */
export async function endEachUntil(
  { parts }: ManagedService,
  check: StartCheck,
  stopping: Promise<void>,
  found?: ForeignKey,
): Promise<void> {
  // The runtime's own stop may take longer than the node's first vote.
  if (found) sendSignal(found.pid, 'SIGTERM');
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

/** An attempt must start a stopped node after all if its runtime has had to cut somebody's start short. */
export function followStartsInHold(service: ManagedService): void {
  service.parts.runtime.onStartInHold?.(async () => {
    const intent = await service.stored();
    if (!shouldRun(intent) && !intent.isFenced) await recordStop(service, { purpose: 'undo' });
  });
}

async function recordStop(service: ManagedService, { purpose, ifDown, holds }: Omit<Stop, 'signal'>): Promise<void> {
  if (purpose === 'ban') return service.setFenced(true);
  if (purpose === 'by_hand') {
    // In one write, so that a start which is called off finds the reason.
    const stopped = withState(await service.stored(), 'stopped', service.parts.now());
    await service.parts.intent.write({ ...stopped, asksUntilMs: undefined });
    return holds ? service.setFenced(false) : undefined;
  }
  // A start that is still waiting would otherwise lift the hold.
  await endKeyCheck(service);
  const observed = await service.observe(purpose === 'undo').catch((error: unknown) => {
    // An undo creates the container again from its backup.
    if (purpose === 'undo' && error instanceof ServiceRemoved) return null;
    throw error;
  });
  if (observed === null) return void (await service.set('stopped'));
  const { intent, status } = observed;
  // Under a ban, such a start shows in no intent. The ban may be about to end, so the confirmation decides.
  const state = stateAtStop(status.wasStartedInHold ? { state: 'run' } : intent, {
    kind: purpose === 'undo' ? 'undo' : ifDown === 'halted' ? 'halt' : 'attempt',
    isDisabledValidator: service.isValidator && isFailedAndDisabled(status),
    hasNewKey: await service.hasNewKey(),
  });
  const seenInBootId = await bootAtStop(observed, ifDown === 'halted');
  // That may have been a cron job on a validator whose standby has taken over.
  const needsConfirmation =
    status.wasStartedInHold && (service.isValidator || (await service.parts.keys?.nextKeys())?.length);
  await service.parts.intent.write({
    ...withState(intent, state, service.parts.now(), needsConfirmation ? STARTED_IN_HOLD : undefined),
    isFenced: undefined,
    seenInBootId,
  });
}

/** A node that has not worked since its host booted may have been failed over, as if an attempt had stopped it. */
async function bootAtStop({ intent, status }: Observed, isHalted: boolean): Promise<string> {
  const isDown = intent.state === 'restart' || isHalted || status.state !== 'running' || status.restarts > 0;
  return (isDown && intent.seenInBootId) || (await bootId());
}

/** Why a node that is stopped now would not be started again; null if it would. Changes nothing. */
export async function whyStaysDown(service: ManagedService, kind: StopOccasion['kind']): Promise<string | null> {
  const [ban, { isValidator }] = [service.banFor(kind === 'halt' ? 'arming' : 'upgrade'), service];
  if (ban !== null) return whyDown({ state: 'duplicate_key', detail: ban.holder });
  const { intent, status } = await service.peek();
  // Only a running agent can ask the control plane.
  const canAsk = service.parts.firstContact !== undefined;
  const diedWithHost =
    isValidator && shouldRun(intent) && (await bootAtStop({ intent, status }, kind === 'halt')) !== (await bootId());
  if (!canAsk && (diedWithHost || (await wasInterrupted(service)))) return whyDown({ state: 'unconfirmed' });
  const isDisabledValidator = isValidator && isFailedAndDisabled(status);
  const hasNewKey = await service.hasNewKey();
  const why = whyDown({ ...intent, state: stateAtStop(intent, { kind, isDisabledValidator, hasNewKey }) });
  // Whether that key returns shows only once the files are restored.
  const needsKeyBack = !canAsk && Boolean(service.parts.keys?.lostKeys?.().length);
  return why ?? (needsKeyBack ? whyDown({ state: 'unconfirmed', detail: LOST_KEY }) : null);
}

function isFailedAndDisabled({ state, crashed, autostart }: RuntimeStatus): boolean {
  return state === 'stopped' && crashed === true && autostart === 'disabled';
}

/**
 * Refuses an attempt whose start would be a risk, while leaving the node alone still costs nothing. Changes nothing.
 * @throws AgentError `duplicate_key` | `key_replaced` | `node_down`
 */
export async function requireRestartable(service: ManagedService, ifDown: IfDown, stableMs: number): Promise<void> {
  const { ban, isValidator } = service;
  if (ifDown === 'halted' || (ban === null && !isValidator && !(await service.hasNewKey()))) return;
  const { intent, status } = await service.peek();
  if (!shouldRun(intent) || isFailedAndDisabled(status)) return;
  requireSafeCompanions(service, status);
  const name = service.parts.runtime.serviceName();
  const isDown = !status.wantedRunning || (await isCrashing(status, stableMs));
  if (ban !== null && !isDown) {
    // Right after a failover this node is the only signer, and the ban may not show that yet.
    throw new AgentError(
      'duplicate_key',
      `${name} runs, and ${ban.holder} was last seen with the same validator key: check now whether ${ban.holder} runs. Only if both do, stop one with \`hoodcloud-agent stop-node\`. Try again when \`hoodctl signing\` shows one signer`,
    );
  }
  const newKey = isDown ? null : await service.parts.keys?.newKey();
  if (newKey) {
    throw new AgentError(
      'key_replaced',
      `a restart of ${name} may load another validator key than it runs with (${newKey}), and that key may be in use elsewhere: take that change back, or stop the node with \`hoodcloud-agent stop-node\`. If no other node has the key, restart the node yourself first`,
    );
  }
  if (ban === null && isValidator && isDown && ifDown === 'refuse') {
    throw new AgentError(
      'node_down',
      `${name} is down, and no plan said that this validator would be started: make sure that no standby signs with its key, then run \`hoodctl rollout retry\``,
    );
  }
}

/** A unit that runs the same release, such as a validator client, is started with the component if it had crashed. */
function requireSafeCompanions({ parts }: ManagedService, { companions = [] }: RuntimeStatus): void {
  const hasBan = (parts.rules.read()?.bans.length ?? 0) > 0;
  const risky = companions.find((one) => isFailedAndDisabled(one) || (hasBan && (one.crashed || one.restarts > 0)));
  if (risky === undefined) return;
  const { unit } = risky;
  throw new AgentError(
    'node_down',
    `${unit} has failed and would be started too, although its keys may be in use elsewhere: run \`systemctl stop ${unit}; systemctl reset-failed ${unit}\` to keep it down`,
  );
}
