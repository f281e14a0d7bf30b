import type { Server } from 'node:http';
import { create } from '@bufbuild/protobuf';
import {
  type MetricsWanted,
  type RotationReport,
  RotationReportSchema,
  type SyncVerdict,
} from '@hoodcloud/contracts/wire/agent-v1';
import type { RotationState } from '@hoodcloud/domain/node/rotation';
import type { Logger } from 'pino';
import type { AgentConfig } from '../config/agent-config.ts';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { isProcessLocked } from '../host/process-lock.ts';
import { bootId } from '../host/process-table.ts';
import { pause } from '../host/timers.ts';
import { CATCH_UP_MS, type PutBack, type Rotation, runDrainHook, type Waiting } from '../upgrade/attempt/draining.ts';
import type { Component } from '../upgrade/executor/action.ts';
import { CatchUp } from './catch-up.ts';
import { readReadiness, type SavedReadiness, writeReadiness } from './readiness-file.ts';
import { listenForChecks } from './readiness-server.ts';

/** How often the node's processes are looked at. */
export const POLL_MS = 1_000;
const RETRY_HOOK_MS = 30_000;

/** Another process drains the node by holding this lock, which the kernel frees if that process is interrupted. */
export function drainLockName(stateDir: string): string {
  return `drain ${stateDir}`;
}

interface RotationOptions {
  readonly config: Pick<AgentConfig, 'state_dir' | 'readiness'>;
  /** Without the agent's own. */
  readonly components: readonly Component[];
  readonly log: Logger;
  /** A monotonic clock in milliseconds, and the pause between two looks. */
  readonly time?: { readonly now: () => number; readonly pollMs: number };
}

/**
 * Decides whether a node should get traffic: all of its components run, these very processes have caught up, and
 * nothing is about to stop one. Without a readiness endpoint it does nothing until a hook waits for it.
 */
export class NodeRotation implements Rotation {
  readonly drainMs: number | null;
  putBackByHook = false;
  /** Called when the control plane should get a new `report()` soon. */
  onChange: () => void = () => undefined;
  readonly #options: RotationOptions;
  readonly #time: NonNullable<RotationOptions['time']>;
  readonly #closed = new AbortController();
  #loops: Promise<void>[] = [];
  #looking: Promise<void> = Promise.resolve();
  #saving: Promise<void> = Promise.resolve();
  #puttingBack: Promise<void> = Promise.resolve();
  #hookFailure: { readonly message: string; readonly retryAt: number } | null = null;
  #saved: SavedReadiness;
  #catchUp: CatchUp;
  #server: Server | null = null;
  #listenError = '';
  #holds = 0;
  #waiters = 0;
  /** Outlasts the last hold until the processes have been read again, or a new one would pass for the old one. */
  #isDraining = false;
  #stopped: string | undefined;
  /** Since when balancers have been given the present answer. */
  #answeredSince = 0;

  private constructor(options: RotationOptions, saved: SavedReadiness) {
    const { readiness } = options.config;
    this.drainMs = readiness ? readiness.drain_seconds * 1000 : null;
    this.#options = options;
    this.#time = options.time ?? { now: () => performance.now(), pollMs: POLL_MS };
    this.#saved = saved;
    this.#catchUp = new CatchUp(saved.serving ?? '', saved.serving !== null, this.#time.now);
  }

  /** A port that cannot be opened is logged and tried again. It must not keep the agent from swapping at a fork. */
  static async open(options: RotationOptions): Promise<NodeRotation> {
    const rotation = new NodeRotation(options, await readReadiness(options.config.state_dir));
    if (!rotation.#isWatched()) return rotation;
    await rotation.#look();
    rotation.#startLoops();
    return rotation;
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(this.#loops);
    this.#server?.close().closeAllConnections();
    await this.#saving;
  }

  /** For each heartbeat. */
  report(): RotationReport | undefined {
    const { processes } = this.#catchUp;
    if (this.#saved.deferred.length > 0) {
      const reason = this.#whyNot() ?? this.#hookFailure?.message ?? 'it has just caught up';
      return create(RotationReportSchema, { processes, state: 'returning', reason });
    }
    if (this.drainMs === null) return this.#waiters > 0 ? create(RotationReportSchema, { processes }) : undefined;
    const why = this.#whyNot();
    const state: RotationState = this.#saved.isReturning ? 'returning' : why === null ? 'in' : 'out';
    return create(RotationReportSchema, {
      processes,
      state,
      reason: why ?? (state === 'in' ? '' : 'it has just become ready'),
    });
  }

  onWelcome(wanted: readonly MetricsWanted[]): void {
    this.#save({ wanted });
  }

  onVerdict(verdict: SyncVerdict): void {
    // Written with the next change.
    this.#saved = { ...this.#saved, blockIntervalMs: verdict.blockIntervalMs };
    this.#catchUp.hear(verdict);
    this.#noteChange();
  }

  hold(): () => void {
    this.#holds += 1;
    this.#isDraining = true;
    this.#noteChange();
    return () => {
      this.#holds -= 1;
    };
  }

  async drained({ signal, report }: Waiting): Promise<void> {
    if (this.#server === null)
      throw new AgentError('invalid_config', `the node cannot be drained: ${this.#listenError}`);
    await this.#saving;
    while (this.#unnoticedMs() > 0 && !signal?.aborted) {
      report(`draining for ${Math.ceil(this.#unnoticedMs() / 1000)} s more`);
      await this.#pause(signal, this.#unnoticedMs());
    }
  }

  async caughtUp(waiting: Waiting): Promise<boolean> {
    if (this.#saved.deferred.length > 0) return false; // hooks keep their order
    if (this.putBackByHook) return true;
    const isDone = (): boolean => this.#stopped === undefined && this.#catchUp.whyNot === null;
    await this.#waitUntil(isDone, CATCH_UP_MS, waiting);
    return isDone();
  }

  async defer(putBack: PutBack): Promise<void> {
    this.#options.log.warn(
      { hook: putBack.hook.name },
      'the node stays out of its load balancer until it has caught up',
    );
    this.#save({ deferred: [...this.#saved.deferred, putBack] });
    this.#startLoops();
    await this.#saving;
  }

  async takeOut(): Promise<boolean> {
    const wasDeferred = this.#saved.deferred.length > 0;
    this.putBackByHook = false;
    this.#save({ deferred: [] });
    await Promise.all([this.#saving, this.#puttingBack]);
    this.#hookFailure = null;
    return wasDeferred;
  }

  async returned(waiting: Waiting): Promise<void> {
    if (this.drainMs === null || !this.#saved.isReturning) return;
    await this.#waitUntil(() => !this.#saved.isReturning, CATCH_UP_MS + this.drainMs, waiting);
  }

  async #waitUntil(isDone: () => boolean, longestMs: number, { signal, report }: Waiting): Promise<void> {
    const until = this.#time.now() + longestMs;
    this.#waiters += 1;
    await this.#look();
    this.onChange();
    while (!isDone() && this.#time.now() < until && !signal?.aborted && !this.#closed.signal.aborted) {
      if (this.#stopped !== undefined) break;
      report(
        `waiting for the node to ${this.#catchUp.whyNot === null ? 'get traffic' : `catch up: ${this.#catchUp.whyNot}`}`,
      );
      await this.#pause(signal);
      if (this.drainMs === null) await Promise.all([this.#look(), this.#judgeAlone()]);
    }
    this.#waiters -= 1;
  }

  #isWatched(): boolean {
    return this.drainMs !== null || this.#saved.deferred.length > 0;
  }

  /** Separate loops, so that a probe or a hook that hangs does not hide a crash. */
  #startLoops(): void {
    if (this.#loops.length > 0) return;
    const putBack = (): Promise<void> => {
      this.#puttingBack = this.#runDeferred();
      return this.#puttingBack;
    };
    this.#loops = [() => this.#look(), () => this.#judgeAlone(), putBack].map((work) => this.#repeat(work));
  }

  /** Never rejects. */
  async #runDeferred(): Promise<void> {
    const { components, log } = this.#options;
    const [next] = this.#saved.deferred;
    if (next === undefined || this.#whyNot() !== null || this.#time.now() < (this.#hookFailure?.retryAt ?? 0)) return;
    const component = components.find(({ binaryName }) => binaryName === next.binaryName);
    try {
      if (component)
        await runDrainHook(component.runtime, next, (command) => log.info({ command }, 'putting the node back'));
      this.#hookFailure = null;
      this.#save({ deferred: this.#saved.deferred.filter((one) => one !== next) });
    } catch (error) {
      log.error({ err: error }, 'the node could not be put back into its load balancer');
      const message = `the hook ${next.hook.name} failed: ${describeError(error).message}`;
      this.#hookFailure = { message, retryAt: this.#time.now() + RETRY_HOOK_MS };
    }
  }

  #whyNot(): string | null {
    if (this.#isDraining) return 'drained for a planned stop';
    return this.#stopped === undefined ? this.#catchUp.whyNot : `${this.#stopped} is not running`;
  }

  /** For how much longer a balancer may go by the previous answer. */
  #unnoticedMs(): number {
    return this.#answeredSince + (this.drainMs ?? 0) - this.#time.now();
  }

  #noteChange(): void {
    if (this.drainMs === null) return;
    const why = this.#whyNot();
    const serving = why === null ? this.#catchUp.processes : null;
    if (serving !== this.#saved.serving) {
      this.#answeredSince = this.#time.now();
      this.#options.log.info({ reason: why }, why === null ? 'the node is ready' : 'the node is not ready');
      this.#save({ serving, isReturning: this.#saved.isReturning || this.#holds > 0 });
    } else if (serving !== null && this.#saved.isReturning && this.#server !== null && this.#unnoticedMs() <= 0) {
      this.#save({ isReturning: false });
    } else return;
    this.onChange();
  }

  #save(change: Partial<SavedReadiness>): void {
    const { config, log } = this.#options;
    this.#saved = { ...this.#saved, ...change };
    if ((this.drainMs === null && change.deferred === undefined) || this.#closed.signal.aborted) return;
    this.#saving = this.#saving
      .then(() => writeReadiness(config.state_dir, this.#saved))
      .catch((error: unknown) => log.warn({ err: error }, "could not record the node's readiness"));
  }

  /** One at a time, so that an older reading never replaces a newer one. Never rejects. */
  #look(): Promise<void> {
    this.#looking = this.#looking.then(async () => {
      // A service manager that does not answer says nothing about the node. The heartbeat reports it.
      await this.#readProcesses().catch((error: unknown) =>
        this.#options.log.debug({ err: error }, 'readiness is unchanged'),
      );
      await this.#listen();
      this.#noteChange();
    });
    return this.#looking;
  }

  async #readProcesses(): Promise<void> {
    const { config, components } = this.#options;
    const wasHeld = this.#holds > 0 || (await isProcessLocked(drainLockName(config.state_dir)));
    this.#isDraining ||= wasHeld;
    const statuses = await Promise.all(components.map(({ runtime }) => runtime.status()));
    const ids = statuses.map((one) => [one.mainPid, one.mainPidStartedAt, one.nodeProcess?.pid].join(':'));
    const processes = [await bootId(), ...ids].join(' ');
    this.#stopped = components[statuses.findIndex(({ state, crashed }) => state !== 'running' || crashed)]?.binaryName;
    if (processes !== this.#catchUp.processes) this.#catchUp = new CatchUp(processes, false, this.#time.now);
    this.#isDraining = wasHeld || this.#holds > 0;
  }

  async #judgeAlone(): Promise<void> {
    if (this.#stopped !== undefined) return;
    await this.#catchUp.judgeAlone(this.#options.components, this.#saved.wanted, this.#saved.blockIntervalMs);
    this.#noteChange();
  }

  async #listen(): Promise<void> {
    const { config, log } = this.#options;
    if (config.readiness === undefined || this.#server !== null || this.#closed.signal.aborted) return;
    try {
      this.#server = await listenForChecks(config.readiness, () => this.#whyNot());
      this.#server.on('error', (error) => log.warn({ err: error }, 'a readiness check could not be accepted'));
      this.#answeredSince = this.#time.now();
    } catch (error) {
      const message = `its readiness endpoint cannot listen (${describeError(error).message}): check readiness in agent.yaml`;
      if (message !== this.#listenError) log.error(`load balancers cannot check the node: ${message}`);
      this.#listenError = message;
    }
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#closed;
    for (await this.#pause(signal); !signal.aborted; await this.#pause(signal)) if (this.#isWatched()) await work();
  }

  async #pause(signal: AbortSignal | undefined, atMostMs = POLL_MS): Promise<void> {
    await pause(Math.min(atMostMs, this.#time.pollMs), signal);
  }
}
