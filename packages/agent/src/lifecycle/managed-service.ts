import { applies, type Purpose } from '@hoodcloud/domain/guards/guard-table';
import {
  isOpenToObservation,
  observedIntent,
  type RunIntent,
  type RunState,
  type ServiceObservation,
  shouldRun,
  withState,
} from '@hoodcloud/domain/guards/run-intent';
import { banOnHost, type StartBan, type StartRules } from '@hoodcloud/domain/guards/start-ban';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { isShuttingDown } from '../host/host-shutdown.ts';
import {
  isMeantToRun,
  type RuntimeAdapter,
  type RuntimeStatus,
  ServiceMasked,
} from '../runtime/contract/runtime-adapter.ts';
import { safetyStopOf } from '../runtime/service/safety-stop.ts';
import { lastStartMs, seenInBoot } from './last-start.ts';
import type { StateFile } from './state-file.ts';

/** Nobody disables a service within this time of its stop and expects to be noticed, and a second look is downtime. */
const FRESH_MS = 1_000;

/** The keys that a running client says it has. */
export interface KeysInUse {
  readonly all: readonly string[];
  /** Without an identity that has no stake. */
  readonly local: readonly string[] | undefined;
  /** It has none, not even in a remote signer. */
  readonly isEmpty: boolean;
}

export interface ForeignKey {
  readonly pid: number;
  /** Its address or file. */
  readonly key: string;
}

/** Looks at a service that is being started. `unknown`: its node has no process yet. */
export type StartCheck = (status: RuntimeStatus) => Promise<ForeignKey | 'own' | 'unknown'>;

/** Notices a key that was put on the disk after the node's last start, as in the preparation of a failover. */
export interface KeyWatch {
  /** Learns the keys of the process, if one runs. */
  follow(status: RuntimeStatus, inUse?: KeysInUse): Promise<void>;
  /** The keys that a start would load; null unless the node is known to take them from files. */
  nextKeys(): Promise<readonly string[] | null>;
  /**
   * Names a key that a start would load although the node last ran without it, or its file or setting.
   * @param isRestored what an undo has put back does not count
   */
  newKey(isRestored?: boolean): Promise<string | null>;
  /**
   * Call it before the start, because it compares with what is known then. Null if there is nothing to look for.
   * @param confirmed the keys that the control plane has found unused
   */
  startCheck?(confirmed?: readonly string[], isByHand?: boolean): StartCheck | null;
  /** Call it before an upgrade or undo starts the node. A key that is missing after any other start may be disabled. */
  expectKeys?(): Promise<void>;
  /** The validator keys that it should have, and that its release does not load. */
  lostKeys?(): readonly string[];
  /** Whether it last ran without an active validator's key. Its node type does not follow a failover. */
  isStandby?(): boolean;
  /**
   * Puts back a signing state that has been reset since the last call.
   * @returns what was put back, for a message; null if nothing
   * @throws if it cannot be written
   */
  keepSigningState?(): Promise<string | null>;
  /** @returns what forgets all that is learnt from now on */
  snapshot?(): () => Promise<unknown>;
}

/** Goes on watching a component during work that has its turn, but neither stops nor starts it. */
export type WatchDuring = <T>(binaryName: string, work: () => Promise<T>) => Promise<T>;

export interface ServiceParts {
  readonly binaryName: string;
  readonly runtime: RuntimeAdapter;
  readonly keys?: KeyWatch | undefined;
  readonly intent: StateFile<RunIntent>;
  readonly rules: StateFile<StartRules>;
  /** What other records show while no intent is stored; null if nothing. */
  readonly recall: () => Promise<RunState | null>;
  readonly now: () => number;
  /** Waits a limited time after the agent's start for the control plane's rules, and says whether they have come. */
  readonly firstContact?: (() => Promise<boolean>) | undefined;
  /** Absent in a process that watches no service. */
  readonly watchDuring?: WatchDuring | undefined;
}

export interface Observed {
  readonly intent: RunIntent;
  readonly status: RuntimeStatus;
}

/** A component's service with its run intent. Only one piece of the agent's work may observe it at a time. */
export class ManagedService {
  readonly parts: ServiceParts;
  /** This attempt has waited so long for its host that a person may have given the node up, without a way to stop it. */
  wasOutOfReach = false;
  #observedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ServiceParts) {
    this.parts = parts;
  }

  /** The agent's own service has no keys, and a kubelet restarts a pod whatever the agent decides. */
  get canStayDown(): boolean {
    return this.parts.binaryName !== AGENT_BINARY_NAME && this.parts.runtime.runtimeType !== 'kubernetes';
  }

  get isValidator(): boolean {
    return this.canStayDown && this.parts.rules.read()?.validator === true;
  }

  get ban(): StartBan | null {
    const { rules, intent, binaryName } = this.parts;
    const ban = rules.read()?.bans.find((one) => one.binaryName === binaryName);
    return ban ? banOnHost(ban, intent.read()?.startedAtMs) : null;
  }

  banFor(purpose: Purpose): StartBan | null {
    const { ban } = this;
    return applies(ban?.isOutdated ? 'earlier_signer' : 'duplicate_key', purpose) ? ban : null;
  }

  /** Runs work that leaves the service alone, so that the agent still notices what others do to it. */
  whileWatched<T>(work: () => Promise<T>): Promise<T> {
    return this.parts.watchDuring?.(this.parts.binaryName, work) ?? work();
  }

  /** No ban covers such a key, because nobody has seen this node with it. */
  async hasNewKey(isRestored = false): Promise<boolean> {
    return Boolean(await this.parts.keys?.newKey(isRestored));
  }

  /** The stored intent, without a look at the service. */
  async stored(): Promise<RunIntent> {
    const { intent, recall, now } = this.parts;
    return intent.read() ?? { state: (await recall()) ?? 'run', sinceMs: now() };
  }

  async shouldRun(): Promise<boolean> {
    return shouldRun(await this.stored());
  }

  /** @returns whether it is on disk */
  async set(state: RunState, detail?: string): Promise<boolean> {
    return this.parts.intent.write(withState(await this.stored(), state, this.parts.now(), detail));
  }

  async setFenced(isFenced: boolean): Promise<void> {
    await this.parts.intent.write({ ...(await this.stored()), isFenced: isFenced || undefined });
  }

  /** Until when the agent starts it again after a crash; undefined if it does not now. */
  get restartsUntilMs(): number | undefined {
    const untilMs = this.parts.intent.read()?.restartsUntilMs;
    return untilMs !== undefined && this.parts.now() < untilMs ? untilMs : undefined;
  }

  async restartUntil(restartsUntilMs: number | undefined): Promise<void> {
    await this.parts.intent.write({ ...(await this.stored()), restartsUntilMs });
  }

  /** The control plane repeats a ban for as long as it holds, so this only matters while it cannot be reached. */
  async forgetBan(): Promise<void> {
    const { rules, binaryName } = this.parts;
    const known = rules.read();
    if (known) await rules.write({ ...known, bans: known.bans.filter((ban) => ban.binaryName !== binaryName) });
  }

  /**
   * The intent as the service shows it now. It is not stored.
   * @param hasFailed its release has failed, so an exit counts even if the runtime has restarted it since
   */
  async peek(hasFailed = false): Promise<Observed> {
    const status = await this.parts.runtime.status();
    await this.parts.keys?.follow(status);
    const seen = await this.#interpret(status, await this.stored(), hasFailed);
    const startedAtMs = await this.#lastStartMs(status);
    const inThisBoot = seen.state === 'up' && { seenInBootId: await seenInBoot(await this.stored(), status) };
    // Read again, because `stop-node` may have written it meanwhile.
    const intent = observedIntent(await this.stored(), seen, this.parts.now());
    return { intent: { ...intent, startedAtMs, ...inThisBoot }, status };
  }

  /** Like `peek`, and stores the result. */
  async observe(hasFailed = false): Promise<Observed> {
    const { intent, now } = this.parts;
    const observed = await this.peek(hasFailed).catch(async (error: unknown) => {
      if (error instanceof ServiceMasked)
        await intent.write(observedIntent(await this.stored(), { state: 'masked' }, now()));
      throw error;
    });
    const wasStarted = !(await this.shouldRun()) && shouldRun(observed.intent) && !observed.status.crashed;
    await intent.write(observed.intent);
    if (wasStarted) await this.forgetBan();
    this.#observedAtMs = now();
    return observed;
  }

  /** The intent immediately before a start. */
  async current(): Promise<RunIntent> {
    const isFresh = Math.abs(this.parts.now() - this.#observedAtMs) < FRESH_MS;
    return isFresh && (await this.shouldRun()) ? this.stored() : (await this.observe()).intent;
  }

  /** This shows whether the node has taken its key over without the control plane seeing it. */
  async #lastStartMs(status: RuntimeStatus): Promise<number | undefined> {
    // A start with another key is no takeover.
    const hasOtherKey = this.ban !== null && (await this.hasNewKey().catch(() => true));
    return hasOtherKey || !this.canStayDown ? undefined : lastStartMs(await this.stored(), status, this.parts.now);
  }

  async #interpret(status: RuntimeStatus, intent: RunIntent, hasFailed: boolean): Promise<ServiceObservation> {
    const { runtime } = this.parts;
    const isEnabled = status.autostart && status.autostart === 'enabled';
    // Docker has told its operator that it runs, and it may be a standby that has just taken over.
    const isWanted = status.wasStartedInHold && !shouldRun(intent) && this.ban === null;
    const state = isWanted ? 'up' : stateOf(status);
    const isNewStop = state === 'stopped' && intent.state === 'run';
    if (isNewStop && runtime.runtimeType === 'systemd' && (await isShuttingDown())) return { state: 'unclear' };
    // The other units of a release are judged one by one when they are stopped.
    const isOwnExit = status.companions === undefined || status.state !== 'running';
    const hasEnded =
      state === 'crashed' ||
      (state === 'exited' && shouldRun(intent)) ||
      (hasFailed && state === 'up' && status.restarts > 0);
    const mayBeFinal = hasEnded && isOwnExit && this.canStayDown && isOpenToObservation(intent);
    return { state, isEnabled, safetyStop: mayBeFinal ? await safetyStopOf(runtime, status) : undefined };
  }
}

function stateOf(status: RuntimeStatus): ServiceObservation['state'] {
  if (status.held) return 'unclear';
  if (status.crashed || status.state === 'waiting_restart') return 'crashed';
  if (isMeantToRun(status)) return 'up';
  return status.exited ? 'exited' : 'stopped';
}
