import { once } from 'node:events';
import { type FSWatcher, watch } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isPermanentError } from '@hoodcloud/domain/attempt/failure-class';
import type { Logger } from 'pino';
import { describeError } from '../../errors/agent-error.ts';
import { pause, untilTick } from '../../host/timers.ts';
import { PLAN_DIRECTORIES, PLAN_FILE } from '../../runtime/service/plan-file.ts';
import type { Component } from '../executor/action.ts';
import { type Activation, evaluateActivation, type NodeSight } from '../fork/activation-trigger.ts';
import { NodeObserver } from '../fork/node-observer.ts';
import { hasCosmovisorSwitched } from './cosmovisor-staging.ts';
import type { StagedCommand, StagedCommands } from './staged-commands.ts';
import { activationOf, hasExpired } from './staging.ts';

/** Ends the pause between two polls when a node writes its plan file. Where it cannot watch, the polls alone remain. */
export class PlanFileWatch {
  readonly #dataDir: string;
  #watchers: FSWatcher[] | null = null;
  #written = new AbortController();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** Sleeps, unless the file was written since the last call or is written meanwhile. Watches until `close`. */
  async pause(ms: number): Promise<void> {
    this.#watchers ??= PLAN_DIRECTORIES.flatMap((directory) => this.#watch(join(this.#dataDir, directory)));
    await sleep(ms, undefined, { signal: this.#written.signal }).catch(() => {
      this.#written = new AbortController();
    });
  }

  close(): void {
    for (const watcher of this.#watchers ?? []) watcher.close();
    this.#watchers = null;
  }

  #watch(directory: string): FSWatcher[] {
    try {
      const watcher = watch(directory, { persistent: false }, (_, name) => name === PLAN_FILE && this.#written.abort());
      return [watcher.on('error', () => watcher.close())];
    } catch {
      return []; // the directory does not exist, or the host has no watches left
    }
  }
}

const FAR_MS = 2_000;
const UNKNOWN_MS = 250;
const NEAR_MS = 100;
/** Within this many blocks of the height, the node is polled at the fastest rate, and its swap is prepared. */
const NEAR_BLOCKS = 30;
/** A node that somebody stopped this long ago is not just being restarted. */
const STANDBY_AFTER_MS = 60_000;

export interface ActivationWatchParts {
  readonly orders: StagedCommands;
  readonly components: readonly Component[];
  /** Performs the staged upgrade, unless it was canceled in the meantime. */
  readonly activate: (order: StagedCommand) => Promise<void>;
  /** Prepares the swap of a node that is near its height; null when it no longer is. */
  readonly prepareSwap: (binaryName: string, order: StagedCommand | null) => Promise<void>;
  readonly expirePrefetch: (binaryName: string) => Promise<void>;
  /** Reports to the control plane that the node has a different plan; once per plan. */
  readonly reportOtherPlan: (order: StagedCommand, message: string) => void;
  /** Reports that the height was reached but the swap could not start; once per cause. */
  readonly reportRefusal?: (order: StagedCommand, error: { code: string; message: string }) => void;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly log: Logger;
}

/** A component's state between polls. It survives the renewal of a request for the same fork. */
interface Remembered {
  readonly fork: string;
  readonly observer: NodeObserver;
  reported: string | null;
  /** The reason that the request staged at this time could not be performed. */
  refused: { readonly stagedAtMs: number; readonly code: string } | null;
}

/**
 * Watches the nodes with armed upgrades and swaps as soon as the height is reached. It needs only the host, because a
 * halted chain must not wait for a control plane that may be unreachable.
 */
export class ActivationWatch {
  readonly #parts: ActivationWatchParts;
  readonly #remembered = new Map<string, Remembered>();
  /** By component: when its swap is prepared again. Absent while it is not near its height. */
  readonly #prepareAtMs = new Map<string, number>();

  constructor(parts: ActivationWatchParts) {
    this.#parts = parts;
  }

  /** Runs until the signal aborts. A failed poll is logged and retried. */
  async run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    // A swap can wait hours for Cosmovisor's backup. The agent's next start resumes it, so a shutdown does not wait.
    for (const component of this.#parts.components) void this.#watch(component, signal);
    await once(signal, 'abort');
  }

  /** Each component has its own loop, so that one slow probe or swap delays no other. */
  async #watch(component: Component, signal: AbortSignal): Promise<void> {
    const plans = new PlanFileWatch(component.dataDir);
    while (!signal.aborted) {
      const delayMs = await this.#lookSafely(component, signal);
      if (delayMs === NEAR_MS) await plans.pause(delayMs);
      else {
        plans.close();
        const restMs = delayMs === FAR_MS ? untilTick(FAR_MS) : delayMs;
        await pause(restMs, signal);
      }
    }
    plans.close();
  }

  async #lookSafely(component: Component, signal: AbortSignal): Promise<number> {
    try {
      return await this.#look(component, signal);
    } catch (error) {
      this.#parts.log.warn(
        { err: error, component: component.binaryName },
        'could not poll the node of an armed upgrade',
      );
      return FAR_MS;
    }
  }

  /** @returns the milliseconds until the next poll */
  async #look(component: Component, signal: AbortSignal): Promise<number> {
    const { orders, reportOtherPlan, now, log } = this.#parts;
    const order = await orders.of(component.binaryName);
    const activation = order && activationOf(order);
    if (order && hasExpired(order, now())) await this.#parts.expirePrefetch(component.binaryName);
    if (!order || !activation) {
      this.#prepare(component, null);
      return FAR_MS;
    }
    const memory = this.#memoryOf(component, order, activation);
    const observed = await memory.observer.observe(order.stagedAtMs, now);
    const switched = await hasCosmovisorSwitched(order, component.runtime);
    const seen = { ...observed, switched, swappedBefore: order.swappedBefore ?? false };
    if (signal.aborted) return FAR_MS;
    const verdict = evaluateActivation(activation, seen, now());
    if (verdict.kind === 'other_plan' && memory.reported !== `${order.stagedAtMs} ${verdict.message}`) {
      // Again after a renewal, whose result clears the message in the control plane.
      memory.reported = `${order.stagedAtMs} ${verdict.message}`;
      log.error({ component: component.binaryName, attempt: order.attemptId }, verdict.message);
      reportOtherPlan(order, verdict.message);
    }
    if (verdict.kind !== 'swap') {
      const delayMs = verdict.kind === 'lapsed' ? FAR_MS : pollDelay(activation, seen);
      this.#prepare(component, delayMs === NEAR_MS ? order : null);
      return delayMs;
    }
    await this.#swap(order, verdict.why, memory);
    return FAR_MS;
  }

  /** It is not awaited, because a node that exits at its height must be seen before that. The swap queues behind it. */
  #prepare({ binaryName }: Component, order: StagedCommand | null): void {
    const { prepareSwap, now, log } = this.#parts;
    const dueAtMs = this.#prepareAtMs.get(binaryName);
    if (order === null ? dueAtMs === undefined : now() < (dueAtMs ?? 0)) return;
    this.#prepareAtMs.set(binaryName, Number.POSITIVE_INFINITY);
    if (order === null) this.#prepareAtMs.delete(binaryName);
    void prepareSwap(binaryName, order)
      .catch((error: unknown) => log.warn({ err: error, component: binaryName }, 'could not prepare the swap'))
      .then(() => this.#prepareAtMs.has(binaryName) && this.#prepareAtMs.set(binaryName, now() + FAR_MS));
  }

  /** After a permanent error, only a new request triggers another try. */
  async #swap(order: StagedCommand, why: string, memory: Remembered): Promise<void> {
    const { activate, reportRefusal, log } = this.#parts;
    const { binaryName: component, attemptId: attempt, stagedAtMs } = order;
    const refusedFor = memory.refused?.stagedAtMs === stagedAtMs ? memory.refused.code : null;
    if (isPermanentError(refusedFor)) return;
    if (refusedFor === null) log.info({ component, attempt, why }, 'activation height reached');
    try {
      await activate(order);
    } catch (error) {
      const { code, message } = describeError(error);
      memory.refused = { stagedAtMs, code };
      if (code === refusedFor) return;
      log.error({ err: error, component, attempt }, 'could not start the swap');
      reportRefusal?.(order, { code, message: `the height was reached, but the swap could not start: ${message}` });
    }
  }

  #memoryOf(component: Component, { attemptId }: StagedCommand, activation: Activation): Remembered {
    const fork = JSON.stringify([attemptId, activation.height, activation.planName, activation.heightMetric]);
    const known = this.#remembered.get(component.binaryName);
    if (known?.fork === fork) return known;
    const memory = { fork, observer: new NodeObserver(component, activation), reported: null, refused: null };
    this.#remembered.set(component.binaryName, memory);
    return memory;
  }
}

export function pollDelay(
  { height, planName }: Pick<Activation, 'height' | 'planName'>,
  seen: Pick<NodeSight, 'height' | 'exit'>,
): number {
  // Without a plan file, a halt counts only if the node was seen just before it, so its start must not be missed.
  if (planName !== null && seen.exit?.kind === 'stopped' && seen.exit.downForMs >= STANDBY_AFTER_MS) return FAR_MS;
  if (seen.height === null) return UNKNOWN_MS;
  return height - seen.height <= NEAR_BLOCKS ? NEAR_MS : FAR_MS;
}
