import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { isPermanentError } from '@hoodcloud/domain/attempt/permanent-error';
import type { Logger } from 'pino';
import { describeError } from '../agent-error.ts';
import { type Activation, judgeActivation, type NodeSight } from './activation-trigger.ts';
import { hasCosmovisorSwitched } from './cosmovisor/cosmovisor-staging.ts';
import { NodeObserver, type WatchedComponent } from './fork/node-observer.ts';
import type { StagedOrder, StagedOrders } from './staged-orders.ts';
import { activationOf } from './staging.ts';

const FAR_MS = 2_000;
const UNKNOWN_MS = 250;
const NEAR_MS = 100;
/** So many blocks before the height every block counts. */
const NEAR_BLOCKS = 30;

export interface ActivationWatchParts {
  readonly orders: StagedOrders;
  readonly components: readonly WatchedComponent[];
  /** Carries the staged order out, unless it was taken back meanwhile. */
  readonly activate: (order: StagedOrder) => Promise<void>;
  /** Tells the control plane of a plan that is not ours; once for each. */
  readonly tellOtherPlan: (order: StagedOrder, message: string) => void;
  /** Reports that the height has come and the swap could not begin; once for each cause. */
  readonly reportRefusal?: (order: StagedOrder, error: { code: string; message: string }) => void;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly log: Logger;
}

/** What is remembered of a component between polls. It outlives the renewal of an order for the same fork. */
interface Remembered {
  readonly fork: string;
  readonly observer: NodeObserver;
  reported: string | null;
  /** Why the order that was staged at this time could not be carried out. */
  refused: { readonly stagedAtMs: number; readonly code: string } | null;
}

/**
 * Watches the nodes of armed orders and swaps at once when their height has come: on the host alone, since a chain that
 * stands must not wait for a control plane that may be out of reach.
 */
export class ActivationWatch {
  readonly #parts: ActivationWatchParts;
  readonly #remembered = new Map<string, Remembered>();

  constructor(parts: ActivationWatchParts) {
    this.#parts = parts;
  }

  /** Until the signal aborts; trouble with one look is logged and looked at again. */
  async run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    // A swap can wait hours for Cosmovisor's backup. The agent's next start resumes it, so a shutdown does not wait.
    for (const component of this.#parts.components) void this.#watch(component, signal);
    await once(signal, 'abort');
  }

  /** Each component has its own loop, so that one slow probe or swap delays no other. */
  async #watch(component: WatchedComponent, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(await this.#lookSafely(component, signal), undefined, { signal }).catch(() => undefined); // only the signal ends it early
    }
  }

  async #lookSafely(component: WatchedComponent, signal: AbortSignal): Promise<number> {
    try {
      return await this.#look(component, signal);
    } catch (error) {
      this.#parts.log.warn({ err: error, component: component.binaryName }, 'an armed upgrade could not be looked at');
      return FAR_MS;
    }
  }

  /** @returns milliseconds until it is worth looking again */
  async #look(component: WatchedComponent, signal: AbortSignal): Promise<number> {
    const { orders, tellOtherPlan, now, log } = this.#parts;
    const order = await orders.of(component.binaryName);
    const activation = order && activationOf(order);
    if (!order || !activation) return FAR_MS;
    const memory = this.#memoryOf(component, order, activation);
    const observed = await memory.observer.observe(order.stagedAtMs, now);
    const switched = await hasCosmovisorSwitched(order, component.runtime);
    const seen = { ...observed, switched, swappedBefore: order.swappedBefore ?? false };
    if (signal.aborted) return FAR_MS;
    const verdict = judgeActivation(activation, seen, now());
    if (verdict.kind === 'other_plan' && memory.reported !== `${order.stagedAtMs} ${verdict.message}`) {
      // Again after a renewal, whose result clears the message in the control plane.
      memory.reported = `${order.stagedAtMs} ${verdict.message}`;
      log.error({ component: component.binaryName, attempt: order.attemptId }, verdict.message);
      tellOtherPlan(order, verdict.message);
    }
    if (verdict.kind === 'lapsed') return FAR_MS;
    if (verdict.kind !== 'swap') return pollDelay(activation, seen);
    await this.#swap(seen.haltMessage?.exitsCleanly ? { ...order, wantedRunning: true } : order, verdict.why, memory);
    return FAR_MS;
  }

  /** After a permanent error only a new order tries again. */
  async #swap(order: StagedOrder, why: string, memory: Remembered): Promise<void> {
    const { activate, reportRefusal, log } = this.#parts;
    const { binaryName: component, attemptId: attempt, stagedAtMs } = order;
    const refusedFor = memory.refused?.stagedAtMs === stagedAtMs ? memory.refused.code : null;
    if (isPermanentError(refusedFor)) return;
    if (refusedFor === null) log.info({ component, attempt, why }, 'the height has come');
    try {
      await activate(order);
    } catch (error) {
      const { code, message } = describeError(error);
      memory.refused = { stagedAtMs, code };
      if (code === refusedFor) return;
      log.error({ err: error, component, attempt }, 'the swap could not begin');
      reportRefusal?.(order, { code, message: `the height has come, but the swap could not begin: ${message}` });
    }
  }

  #memoryOf(component: WatchedComponent, { attemptId }: StagedOrder, activation: Activation): Remembered {
    const fork = JSON.stringify([attemptId, activation.height, activation.planName, activation.heightMetric]);
    const known = this.#remembered.get(component.binaryName);
    if (known?.fork === fork) return known;
    const memory = { fork, observer: new NodeObserver(component, activation), reported: null, refused: null };
    this.#remembered.set(component.binaryName, memory);
    return memory;
  }
}

function pollDelay({ height }: Activation, seen: NodeSight): number {
  if (seen.height === null) return UNKNOWN_MS;
  return height - seen.height <= NEAR_BLOCKS ? NEAR_MS : FAR_MS;
}
