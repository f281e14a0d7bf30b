import { applies, type Purpose } from '@hoodcloud/domain/guards/guard-table';
import { shouldRun, whyDown } from '@hoodcloud/domain/guards/run-intent';
import type { StartBan } from '@hoodcloud/domain/guards/start-ban';
import { AgentError, describeError, isOutage } from '../errors/agent-error.ts';
import { bootId } from '../host/process-table.ts';
import { isGone, type RuntimeStatus } from '../runtime/contract/runtime-adapter.ts';
import { type DoubleSignCheck, pastDoubleSignCheck } from './double-sign-check.ts';
import { unlessForeignKey } from './foreign-key.ts';
import { keepDown } from './keep-down.ts';
import {
  AFTER_INTERRUPTION_MS,
  awaitKeyCheck,
  confirmNoTakeover,
  endKeyCheck,
  type KeyCheck,
  LOST_KEY,
  returningKey,
  wasInterrupted,
} from './key-check.ts';
import type { ManagedService, StartCheck } from './managed-service.ts';
import { STOP_MS, stopService } from './stop-service.ts';
import { type Start, type StartBudgets, startFailed, watchNode } from './watch-node.ts';

export interface StartRequest extends Pick<Start, 'budgets' | 'before'>, KeyCheck {
  readonly purpose: Purpose;
  /** For a start by hand: the operator knows better than the ban. */
  readonly force?: boolean;
  readonly doubleSignCheck?: DoubleSignCheck | undefined;
  /** The checksum that must run; null accepts any. */
  readonly wanted: string | null;
  readonly noteUndo?: ((note: string) => void) | undefined;
}

/** `activating`: the node was still starting at the timeout, perhaps migrating, and was left running. */
export type StartResult = 'running' | 'activating' | 'left_down' | 'stopped_by_hand';

/** The longest that a start takes: a node that appears at the end of `startMs` still gets its stable time. */
export function startTimeoutMs({ startMs, stableMs }: StartBudgets): number {
  return AFTER_INTERRUPTION_MS + startMs + stableMs;
}

/**
 * The only code that starts a node. It reads the run intent and the ban immediately before each try, and leaves the
 * node down if either forbids the start. Starting a service that runs only watches it.
 * @throws AgentError `start_failed` | `wrong_artifact_running` | `duplicate_key` | `key_replaced` | `key_unconfirmed`,
 *   and what the runtime throws
 */
export async function startService(service: ManagedService, request: StartRequest): Promise<StartResult> {
  const isAutomatic = applies('run_intent', request.purpose);
  try {
    if (!isAutomatic) await takeOver(service, request);
    const note = isAutomatic && (await service.parts.keys?.keepSigningState?.());
    if (note) request.noteUndo?.(note);
    const regained = isAutomatic ? await awaitRules(service, request) : undefined;
    return await pastDoubleSignCheck(service, request, () => tryStart(service, request, regained));
  } catch (error) {
    if (cannotBeUndone(request.purpose) && describeError(error).code === 'key_replaced') return 'left_down';
    const hasEnded = isAutomatic && (isGone(error) || describeError(error).code === 'start_failed');
    if (!hasEnded || !(await wasStoppedByHand(service))) throw error;
    await service.set('stopped');
    return 'stopped_by_hand';
  } finally {
    await endKeyCheck(service);
  }
}

/** After a fork, an undo would leave a standby that is about to take over with a release that cannot run. */
function cannotBeUndone(purpose: Purpose): boolean {
  return purpose === 'undo' || purpose === 'fork';
}

/**
 * That is no fault of the release, unless it had crashed first.
 * @throws the outage of a runtime, which may itself have ended the node
 */
async function wasStoppedByHand(service: ManagedService): Promise<boolean> {
  try {
    const { intent, status } = await service.peek(true);
    return intent.state === 'stopped' && status.restarts === 0 && !status.held;
  } catch (error) {
    if (isOutage(error)) throw error;
    return isGone(error);
  }
}

async function tryStart(service: ManagedService, request: StartRequest, regained?: string): Promise<StartResult> {
  const { runtime } = service.parts;
  const { purpose, wanted, budgets } = request;
  const { startMs, stableMs, toleratedRestarts } = budgets;
  const isAutomatic = applies('run_intent', purpose);
  const signal = AbortSignal.timeout(startMs);
  let hasRun = false;
  const onRunning = (): void => {
    hasRun = true;
  };
  const start = { ...request, runtime, onRunning, signal: AbortSignal.timeout(startMs + stableMs) };
  const launch = (calledOff: AbortSignal): Promise<RuntimeStatus> => {
    const until = (end: AbortSignal): AbortSignal => AbortSignal.any([end, calledOff]);
    const starting = runtime.start({
      signal: until(signal),
      stableMs,
      toleratedRestarts,
      leaveActivating: isAutomatic,
    });
    // An operator may be repairing a service whose binary agent.yaml no longer describes.
    return isAutomatic
      ? watchNode({ ...start, signal: until(start.signal) }, wanted, starting)
      : starting.then(onRunning).then(() => runtime.status());
  };
  while (!isAutomatic || (await mayStart(service, purpose))) {
    if (isAutomatic) await service.parts.keys?.expectKeys?.();
    const watched = unlessForeignKey(service, await startCheckOf(service, request, regained), start, launch);
    const status = await watched.finally(async () => {
      // From here on, a service that is found stopped was stopped by somebody else.
      if (hasRun && (await service.shouldRun())) await service.set('run');
    });
    // The node may halt for a fork before the agent's next look, and its new key would then count as never loaded.
    if (!isAutomatic) await service.parts.keys?.follow(status);
    if (status.activating && signal.aborted) return 'activating';
    if (status.state === 'running') return 'running';
    if (toleratedRestarts === 0 || signal.aborted || !shouldRun((await service.observe(true)).intent))
      throw await startFailed(start, 'it exited soon after its start');
  }
  await keepDown(service);
  return 'left_down';
}

async function startCheckOf(
  { parts: { keys } }: ManagedService,
  request: StartRequest,
  regained?: string,
): Promise<StartCheck | null> {
  if (keys?.startCheck === undefined) return null;
  if (applies('run_intent', request.purpose)) return keys.startCheck(regained ? [regained] : undefined);
  // The control plane has confirmed only the keys that were on the disk.
  return request.needsKeyCheck && !request.force ? keys.startCheck((await keys.nextKeys()) ?? [], true) : null;
}

async function mayStart(service: ManagedService, purpose: Purpose): Promise<boolean> {
  if (!shouldRun(await service.current())) return false;
  if (!applies('duplicate_key', purpose)) return true;
  const [ban, { parts }] = [service.banFor(purpose), service];
  if (ban !== null) {
    await service.set('duplicate_key', ban.holder);
    return false;
  }
  // Restored configs name the key file that the node used before its upgrade.
  const restoresConfigs = purpose === 'undo' || purpose === 'rollback';
  if (!(await service.hasNewKey(restoresConfigs)) || (await parts.runtime.status()).state === 'running') return true;
  // The attempt's own configs may name that key, and its undo then brings the node back.
  if (!cannotBeUndone(purpose)) {
    const why = whyDown({ state: 'key_replaced' });
    throw new AgentError('key_replaced', `${parts.runtime.serviceName()} was not started, because ${why}`);
  }
  await service.set('key_replaced');
  return false;
}

/**
 * While a host is away, or a release runs without its key, its validator may be failed over, and the rules on its disk
 * do not show that.
 * @returns the lost key that this start may load again
 */
async function awaitRules(service: ManagedService, request: StartRequest): Promise<string | undefined> {
  // Somebody has started it beside the key's holder, which may have been stopped just before.
  if (service.ban !== null && !(await service.shouldRun()) && (await service.parts.runtime.status()).wasStartedInHold)
    await stopService(service, { purpose: 'undo', signal: AbortSignal.timeout(STOP_MS) });
  const key = (await service.shouldRun()) ? await returningKey(service) : undefined;
  const { state, detail } = await service.stored();
  // The stop has noted a cause if it cut somebody else's start short.
  const notedCause = state === 'restart' ? detail : undefined;
  const cause = key === undefined ? notedCause : LOST_KEY;
  if (cause !== undefined || (await wasInterrupted(service)))
    return (await confirmNoTakeover(service, request, cause)) ? key : undefined;
  if (service.isValidator && (await service.shouldRun())) await service.parts.firstContact?.();
  return undefined;
}

/** A person's start ends every reason to stay down, except that the key's holder is not known to be stopped. */
async function takeOver(service: ManagedService, request: StartRequest): Promise<void> {
  const { purpose, force } = request;
  if (!force) await awaitKeyCheck(service, request);
  const { ban } = service;
  if (ban !== null && applies('duplicate_key', purpose) && !force) {
    const why = whyDown({ state: 'duplicate_key', detail: ban.holder });
    const doubt = doubtAbout(ban, service);
    throw new AgentError(
      'duplicate_key',
      `${service.parts.runtime.serviceName()} was not started, because ${why}, and two signers get it slashed.${doubt} Stop ${ban.holder} first. If you know that it is stopped, or that this node no longer has the key, add --force`,
    );
  }
  if (ban !== null) {
    request.onProgress(
      0,
      `Warning: ${ban.holder} has the same validator key. If it keeps crashing, it is restarted until its agent has heard of this start. If its service is enabled, it starts when its host boots, and may sign before its agent stops it. Keep that host off the network until you have stopped and disabled it.`,
    );
  }
  await service.forgetBan();
  const { asksUntilMs } = await service.stored();
  const sinceMs = service.parts.now();
  await service.parts.intent.write({
    state: 'restart',
    sinceMs,
    startedAtMs: sinceMs,
    asksUntilMs,
    bootId: await bootId(),
  });
}

function doubtAbout({ holderRuns }: StartBan, { parts }: ManagedService): string {
  // The key check removes this field, and every message of the control plane has it.
  if (parts.rules.read()?.checkedKeys === undefined)
    return ' The control plane did not answer, so that is only the last that this host has heard.';
  return holderRuns ? '' : ' It has crashed, or its agent is offline or cannot see it, so it may sign or start again.';
}
