import { UNREPORTED_BLOCKS } from '@hoodcloud/domain/fork/fork-position';
import { isAlive, type ProcessIdentity } from '../../host/process-table.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import { lastWriteBeside, type PlanFile, readPlanFile } from '../../runtime/service/plan-file.ts';
import type { Component } from '../executor/action.ts';
import {
  type Activation,
  evaluateActivation,
  type NodeExit,
  type NodeSight,
  type SeenPlan,
} from './activation-trigger.ts';
import { HaltLog } from './halt-notice.ts';
import { readStoredHeight, recallHeights, rememberHeight } from './recalled-heights.ts';

const PROBE_MS = 10_000;
/** The runtime and the RPC port are asked at most this often. */
const STATUS_EVERY_MS = 500;
/** Away from the height, only a long standstill is worth reading the log for. */
const LONG_STANDSTILL_MS = 20_000;
const SHORTEST_PAUSE_MS = 3_000;
/** A node that answers this long after a restart is not crash-looping. */
const RECOVERED_MS = 10_000;
/** How long before and after its plan file a node that stops writes its other files. */
const LAST_BLOCK_MS = 60_000;
const SHUTDOWN_MS = 5_000;

/** Collects the evidence about one node for one fork, and remembers what a single poll cannot show. */
export class NodeObserver {
  readonly #component: Component;
  readonly #activation: Activation;
  readonly #log: HaltLog;
  #height: number | null = null;
  #heightChangedAtMs = 0;
  #answeredAtMs = 0;
  #blockTimeMs = 0;
  #status: { readonly value: RuntimeStatus; readonly atMs: number } | null = null;
  /** The runtime's restart count when the node last made a block or recovered. */
  #restartsWhenWell: number | null = null;
  #wellProcess: ProcessIdentity | null = null;
  #silentAtMs: number | null = null;
  #downSinceMs: number | null = null;
  #stored: { sinceMs: number | null; askedAtMs: number } = { sinceMs: null, askedAtMs: 0 };
  /** Modification time of a plan file that was there while the node was still short of its height. */
  #planAheadAtMs: number | null = null;

  constructor(component: Component, activation: Activation) {
    this.#component = component;
    this.#activation = activation;
    this.#log = new HaltLog(component.runtime);
  }

  async observe(stagedAtMs: number, now: () => number): Promise<Omit<NodeSight, 'swappedBefore' | 'switched'>> {
    // The file first: a height that is read afterwards is at least the one at which the file was written.
    const plan = await readPlanFile(this.#component.dataDir);
    const reading = await this.#readHeight();
    const nowMs = now();
    if (reading === null) this.#silentAtMs = nowMs;
    else await this.#noteAnswer(reading, plan, nowMs);
    const exit = reading === null ? await this.#exit(nowMs) : null;
    const stillForMs = nowMs - this.#heightChangedAtMs;
    const isAtHeight = reading !== null && reading >= this.#activation.height - 1 && stillForMs > 0;
    const isHeightUnchanged = reading === null || isAtHeight || stillForMs >= LONG_STANDSTILL_MS;
    const seen = {
      height: this.#height,
      exit,
      plan: plan && (await this.#describe(plan, stagedAtMs, reading !== null)),
      haltMessage: null,
      unappliedForMs: isAtHeight && this.#activation.planName === null ? await this.#unappliedFor(reading, nowMs) : 0,
    };
    // Reading the log starts a program, and the swap of a running node that has reached its plan need not wait for that.
    const { kind } = evaluateActivation(this.#activation, { ...seen, swappedBefore: false, switched: false }, nowMs);
    if (!isHeightUnchanged || (reading !== null && kind === 'swap')) return seen;
    const haltMessage = await this.#log.search(nowMs);
    if (haltMessage === null || reading !== null) return { ...seen, haltMessage };
    // With the log's word for it, the node has written the file itself, however long it has been silent.
    const isOwn = plan !== null && plan.name === haltMessage.planName && (await this.#isLastWrite(plan));
    const described = seen.plan && isOwn ? { ...seen.plan, isLastWrite: true } : seen.plan;
    return { ...seen, haltMessage, plan: described, recalled: await recallHeights(this.#component) };
  }

  /** The last applied block; null when the node does not say. */
  async #readHeight(): Promise<number | null> {
    const { probes } = this.#component;
    const { heightMetric, probes: wanted = [] } = this.#activation;
    if (probes === undefined || heightMetric === null) return null;
    const value = await probes.readHeight(heightMetric, wanted, PROBE_MS);
    if (value === null || value <= 0) return null; // A gauge is 0 until the first block after a start.
    // CometBFT's `consensus_height` is the block that is being decided.
    return /^\w+_consensus_height\b/.test(heightMetric) ? value - 1 : value;
  }

  async #noteAnswer(height: number, plan: PlanFile | null, nowMs: number): Promise<void> {
    if (height !== this.#height) {
      if (this.#height !== null) this.#blockTimeMs = nowMs - this.#heightChangedAtMs;
      await this.#remember(height);
      this.#height = height;
      this.#heightChangedAtMs = nowMs;
      this.#stored = { sinceMs: null, askedAtMs: 0 };
      this.#silentAtMs = null;
      this.#log.forget();
    }
    this.#answeredAtMs = nowMs;
    this.#downSinceMs = null;
    if (plan !== null && height < plan.height - 1) this.#planAheadAtMs = plan.writtenAtMs;
    const isWell = this.#silentAtMs === null || nowMs - this.#silentAtMs >= RECOVERED_MS;
    if (!isWell || (this.#wellProcess !== null && (await isAlive(this.#wellProcess)))) return;
    const { restarts, mainPid: pid, mainPidStartedAt: startedAt } = await this.#statusAt(nowMs);
    if (pid === null || startedAt === null) return;
    this.#restartsWhenWell = restarts;
    this.#wellProcess = { pid, startedAt };
  }

  /** A full disk must not stop the watch; it only leaves a restarted agent with less evidence. */
  async #remember(height: number): Promise<void> {
    const isNear = (one: number | null) => one !== null && Math.abs(this.#activation.height - one) <= UNREPORTED_BLOCKS;
    if (!isNear(height) && this.#height !== null && !isNear(this.#height)) return;
    await rememberHeight(this.#component, isNear(height) ? height : null).catch(() => undefined);
  }

  /**
   * Of a node that does not answer. A restart by an operator is not counted by the runtime, so it never makes a loop.
   */
  async #exit(nowMs: number): Promise<NodeExit | null> {
    const { state, restarts, crashed } = await this.#statusAt(nowMs);
    this.#restartsWhenWell = Math.min(this.#restartsWhenWell ?? restarts, restarts);
    if (state !== 'stopped' && state !== 'waiting_restart' && !crashed) {
      this.#downSinceMs = null;
      // With a short restart delay no poll finds the service down, but the count shows it.
      if (restarts - this.#restartsWhenWell < 3) return null;
      return { kind: 'looping', downForMs: 0, duringPause: false };
    }
    this.#downSinceMs ??= nowMs;
    // Runtimes differ in whether a pending restart is counted already.
    const isLooping = restarts - this.#restartsWhenWell >= 2;
    const once = state === 'stopped' ? 'final' : 'restarting';
    return {
      kind: state === 'stopped' && crashed === false ? 'stopped' : isLooping ? 'looping' : once,
      downForMs: nowMs - this.#downSinceMs,
      duringPause: this.#answeredAtMs - this.#heightChangedAtMs > Math.max(SHORTEST_PAUSE_MS, 3 * this.#blockTimeMs),
    };
  }

  async #statusAt(nowMs: number): Promise<RuntimeStatus> {
    if (this.#status === null || Math.abs(nowMs - this.#status.atMs) >= STATUS_EVERY_MS) {
      this.#status = { value: await this.#component.runtime.status(), atMs: nowMs };
    }
    return this.#status.value;
  }

  async #describe(plan: PlanFile, stagedAtMs: number, answers: boolean): Promise<SeenPlan> {
    // Somebody else wrote a file that appears long after the node last answered.
    const isLate = this.#height !== null && plan.writtenAtMs > this.#answeredAtMs + SHUTDOWN_MS;
    const isLastWrite = !answers && !isLate && (await this.#isLastWrite(plan));
    return { ...plan, isNew: plan.writtenAtMs > stagedAtMs, isLastWrite };
  }

  async #isLastWrite(plan: PlanFile): Promise<boolean> {
    if (plan.writtenAtMs === this.#planAheadAtMs) return false;
    const otherAtMs = await lastWriteBeside(plan);
    if (otherAtMs === null) return true;
    return otherAtMs >= plan.writtenAtMs - LAST_BLOCK_MS && otherAtMs <= plan.writtenAtMs + SHUTDOWN_MS;
  }

  async #unappliedFor(height: number, nowMs: number): Promise<number> {
    if (nowMs - this.#stored.askedAtMs >= STATUS_EVERY_MS) {
      const isAhead = (await readStoredHeight(this.#component.dataDir)) === height + 1;
      this.#stored = { sinceMs: isAhead ? (this.#stored.sinceMs ?? nowMs) : null, askedAtMs: nowMs };
    }
    return nowMs - (this.#stored.sinceMs ?? nowMs);
  }
}
