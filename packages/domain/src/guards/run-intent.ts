/**
 * Whether a component should run. `restart`: the agent has taken it down, so its being down says nothing about what its
 * operator wants. Every other state but `run` lasts until somebody else starts the service.
 */
export type RunState = 'run' | 'restart' | keyof typeof WHY_DOWN;

export interface RunIntent {
  readonly state: RunState;
  /** Epoch milliseconds of the last change of `state`. */
  readonly sinceMs: number;
  /** The node that has its key, what showed a safety stop, or why its key needs a confirmation. */
  readonly detail?: string | undefined;
  /** The service was last seen enabled. Many run without that, so only the change shows what the operator wants. */
  readonly wasEnabled?: boolean | undefined;
  /** When it was first seen disabled while it ran. It lasts as long as `state`, or until it is enabled again. */
  readonly disabledAtMs?: number | undefined;
  /** The service's hold belongs to a ban, not to an attempt. */
  readonly isFenced?: boolean | undefined;
  /** The control plane is asked whether its key is unused. This has an end in case the process that asks is killed. */
  readonly asksUntilMs?: number | undefined;
  /** The last boot of the host whose start of the service has been checked. */
  readonly bootId?: string | undefined;
  /** The boot of the host in which it was last seen to work, taken down by the agent, or confirmed. */
  readonly seenInBootId?: string | undefined;
  /** When its last process began, unless that was a start at boot which has not been accepted. */
  readonly startedAtMs?: number | undefined;
  /** When the agent began to stop it after a start at boot, which may have signed. It lasts as long as `state`. */
  readonly stoppedAtBootMs?: number | undefined;
  /** Until then the agent starts it again after a crash, because an undo could not. Any stop ends that. */
  readonly restartsUntilMs?: number | undefined;
}

/** What the service manager shows. */
export interface ServiceObservation {
  /** `exited`: it ended with no error, and no stop was seen. `unclear`: the agent holds it, or the host is shutting down. */
  readonly state: 'up' | 'crashed' | 'exited' | 'stopped' | 'masked' | 'unclear';
  /** Whether it starts at boot; undefined if that cannot be told now. */
  readonly isEnabled?: boolean | undefined;
  /** What shows that its last exit was meant to be final. */
  readonly safetyStop?: string | undefined;
}

const WHY_DOWN = {
  stopped: () => 'it was stopped',
  exited: () => 'it has exited without an error',
  disabled: () => 'its service was disabled',
  failed: () => 'it has failed, and its service is disabled',
  safety_stop: (detail: string) => `it stopped itself for safety (${detail}), so its keys may be in use elsewhere`,
  duplicate_key: (detail: string) => `${detail} has loaded the same validator key`,
  key_replaced: () => 'it was given another validator key after its last start, and that key may be in use elsewhere',
  unconfirmed: (detail: string) =>
    `${detail || 'its upgrade was interrupted'}, and the control plane has not confirmed that no standby took over`,
};

export function shouldRun({ state }: Pick<RunIntent, 'state'>): boolean {
  return state === 'run' || state === 'restart';
}

/** Whether nobody has stopped it, and its agent keeps it down because its key may be in use elsewhere. */
export function isKeptDown(state: string): boolean {
  return (['duplicate_key', 'key_replaced', 'unconfirmed'] satisfies RunState[] as string[]).includes(state);
}

/** Whether it stays down after an exit of its own. The service manager may forget that exit in an upgrade. */
export function isDownAfterCrash(state: string): boolean {
  return (['failed', 'safety_stop'] satisfies RunState[] as string[]).includes(state);
}

/** Why the component stays down, as the end of a sentence; null if it should run. */
export function whyDown({ state, detail = '', wasEnabled, isFenced }: Omit<RunIntent, 'sinceMs'>): string | null {
  if (state === 'run' || state === 'restart') return null;
  // Nobody expects a plain stop to outlast a reboot.
  const mayReturn = wasEnabled && !isFenced && state !== 'stopped' && state !== 'exited';
  return WHY_DOWN[state](detail) + (mayReturn ? ' (but its service is enabled now, so a reboot may start it)' : '');
}

export function withState(intent: RunIntent, state: RunState, nowMs: number, detail?: string): RunIntent {
  if (state === intent.state) return intent;
  const restartsUntilMs = state === 'run' ? intent.restartsUntilMs : undefined;
  return {
    ...intent,
    state,
    detail,
    sinceMs: nowMs,
    stoppedAtBootMs: undefined,
    disabledAtMs: undefined,
    restartsUntilMs,
  };
}

/** The intent after a look at the service, which is how stops and starts by any other tool are noticed. */
export function observedIntent(intent: RunIntent, seen: ServiceObservation, nowMs: number): RunIntent {
  const next = withState(intent, observedState(intent, seen, nowMs), nowMs, seen.safetyStop);
  const isNewlyDisabled = intent.state === 'run' && intent.wasEnabled === true && seen.isEnabled === false;
  const disabledAtMs = isNewlyDisabled ? nowMs : seen.isEnabled ? undefined : next.disabledAtMs;
  return { ...next, wasEnabled: seen.isEnabled ?? intent.wasEnabled, disabledAtMs };
}

/** A person who disables a service and then kills it wants it down. A later exit may be its halt for a fork. */
const KILLED_WITHIN_MS = 60_000;

function observedState(intent: RunIntent, seen: ServiceObservation, nowMs: number): RunState {
  const { state, disabledAtMs = Number.NEGATIVE_INFINITY } = intent;
  const wasEnabled = intent.wasEnabled || (seen.state === 'crashed' && nowMs - disabledAtMs < KILLED_WITHIN_MS);
  if (seen.safetyStop !== undefined && isOpenToObservation(intent)) return 'safety_stop';
  if (seen.state === 'up') return 'run';
  if (!isOpenToObservation(intent)) return state;
  if (seen.state === 'masked' || (wasEnabled && seen.isEnabled === false))
    return seen.state === 'crashed' ? 'failed' : 'disabled';
  // A runtime forgets a crash when the service is stopped, so somebody has started this one since.
  if (seen.state === 'crashed') return 'run';
  return state === 'run' && seen.state !== 'unclear' ? seen.state : state;
}

/** False for the states that only a running service ends. */
export function isOpenToObservation({ state }: Pick<RunIntent, 'state'>): boolean {
  return ['run', 'restart', 'stopped', 'exited'].includes(state);
}

/** What is known when an attempt stops a service. */
export interface StopOccasion {
  /** `attempt`: the attempt has not touched it yet. `halt`: it has halted for its fork. `undo`: the attempt has run it. */
  readonly kind: 'attempt' | 'halt' | 'undo';
  /** A validator that has failed, and that its service manager would not start again, even at boot. */
  readonly isDisabledValidator: boolean;
  /** Its next start would load another key than its last. */
  readonly hasNewKey?: boolean;
}

type IntentAtStop = Pick<RunIntent, 'state' | 'disabledAtMs'>;

/** The state in which an attempt leaves a service that it stops, and so whether it will start it again. */
export function stateAtStop(intent: IntentAtStop, occasion: StopOccasion): RunState {
  const state = stateWithSameKey(intent, occasion);
  // An undo may restore the config that names the old key, so its start decides.
  return state === 'restart' && occasion.hasNewKey && occasion.kind !== 'undo' ? 'key_replaced' : state;
}

function stateWithSameKey(intent: IntentAtStop, { kind, isDisabledValidator }: StopOccasion): RunState {
  const { state } = intent;
  if (state === 'exited') return kind === 'attempt' ? 'stopped' : 'restart';
  // Some units forbid a restart after the status with which their node halts.
  if (state === 'safety_stop' && kind === 'halt') return 'restart';
  // An undo starts a validator that never was enabled, but not one that was disabled while the release ran.
  const isRetired = kind === 'attempt' || (kind === 'undo' && intent.disabledAtMs !== undefined);
  if (state === 'run' && isRetired && isDisabledValidator) return 'failed';
  return shouldRun(intent) ? 'restart' : state;
}
