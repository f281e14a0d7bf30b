import { setTimeout as sleep } from 'node:timers/promises';
import type { V1Pod } from '@kubernetes/client-node';
import { describeError } from '../../errors/agent-error.ts';
import { RuntimeError, RuntimeOutage, type RuntimeStatus, type StartOptions } from '../contract/runtime-adapter.ts';
import { EXIT_LOG_LINES, errorLine, startFailed } from '../service/error-line.ts';
import type { PodParts } from './pod-parts.ts';
import {
  containerOf,
  containerStatusOf,
  HOLD_FINALIZER,
  imageOf,
  isParked,
  isTerminating,
  PARKED_IMAGE,
  statusOf,
  stopOf,
  whyDown,
} from './pod-status.ts';
import { unreadyPredecessor } from './sibling-pods.ts';
import { imagePatch, isOrdered } from './template-rules.ts';

const POLL_MS = 100;
const RETRY_MS = 1_000;
/** The time that a start gets after the API server is back, since it could do nothing before. */
const AFTER_OUTAGE_MS = 60_000;
/** The kubelet looks for exits once a second, and reports them later still. */
const REPORT_LAG_MS = 3_000;

/**
 * Stops and starts one container. Kubernetes has no stopped pod, so either an evicted pod keeps its name by a
 * finalizer, or the container is given an image that cannot be started. The kubelet ends the process in both cases.
 */
export class PodService {
  readonly #parts: PodParts;
  /** Counts holds. One ends a start that the executor has given up on. */
  #holds = 0;

  constructor(parts: PodParts) {
    this.#parts = parts;
  }

  async status(): Promise<RuntimeStatus> {
    const { api, place, record } = this.#parts;
    try {
      const pod = await api.pod(place.pod);
      return statusOf(pod, place.container, await record.read());
    } catch (error) {
      const known = await record.read();
      if (!(error instanceof RuntimeOutage) || !known.held) throw error;
      // The stop cannot be confirmed, so an undo waits for it instead of failing.
      return { ...statusOf(null, place.container, known), state: 'stopping' };
    }
  }

  hold(): Promise<void> {
    this.#holds += 1;
    return this.#parts.record.change({ held: true });
  }

  /** An evicted pod is then recreated. A container that was stopped in place stays stopped. */
  async release(): Promise<void> {
    const { api, place, record } = this.#parts;
    await patiently(async () => {
      const pod = await api.pod(place.pod);
      return pod === null || (await this.#unpin(pod));
    });
    await record.change({ held: false });
  }

  async stop(signal: AbortSignal): Promise<void> {
    const { api, place, record, template } = this.#parts;
    const { method } = await record.read();
    let obstacle: string | null = null;
    const isStopped = async (): Promise<boolean> => {
      const pod = await api.pod(place.pod);
      if (pod === null) return true;
      const stop = stopOf(pod, place.container);
      if (stop !== 'none') return stop === 'done';
      await this.#noteInstalled(pod);
      if (method !== 'evict') await this.#park(pod);
      else if (await this.#pin(pod)) obstacle = await api.evict(pod);
      if (method === 'evict' && obstacle === null && template.turn === place.pod) await this.#passTurn();
      return false;
    };
    if (await patiently(isStopped, signal)) return;
    if (obstacle !== null) throw new RuntimeError('stop_failed', obstacle);
    throw new RuntimeError('stop_overrun', `Kubernetes has not reported that ${place.pod} has stopped`);
  }

  async waitUntilGone(signal: AbortSignal): Promise<void> {
    const { api, place } = this.#parts;
    const isGone = async (): Promise<boolean> => {
      const pod = await api.pod(place.pod);
      return pod === null || stopOf(pod, place.container) !== 'under_way';
    };
    if (!(await patiently(isGone, signal))) signal.throwIfAborted();
  }

  async start({ signal, stableMs, toleratedRestarts = 0 }: StartOptions): Promise<void> {
    const { api, place, record, template } = this.#parts;
    const holds = this.#holds;
    let [outageAtMs, isFirst] = [Number.NEGATIVE_INFINITY, true];
    let seen = { pid: 0, sinceMs: 0, restarts: Number.NaN };
    const isStable = async (): Promise<boolean> => {
      const [pod, { installed, held }] = await Promise.all([api.pod(place.pod), record.read()]);
      if (holds !== this.#holds) throw new RuntimeError('start_failed', `${place.pod} is being stopped again`);
      if (isFirst && held && pod !== null && stopOf(pod, place.container) === 'under_way')
        throw new RuntimeError('fence_violated', `${place.pod} is still stopping, so it cannot be started`);
      if (isFirst && installed !== null) await template.settle(place, installed.digest);
      isFirst = false;
      const isSteered = pod !== null && (await this.#steer(pod));
      await record.change({ held: false, method: null });
      const status = statusOf(pod, place.container, await record.read());
      // What a node that was already running has behind it is not a failure of this start.
      if (Number.isNaN(seen.restarts)) seen.restarts = installed === null ? status.restarts : 0;
      const exits = status.restarts - seen.restarts + Number(status.crashed);
      if (!isSteered && exits > toleratedRestarts) throw await this.#startFailed(whyDown(pod, place.container));
      const pid = !isSteered && status.state === 'running' ? (status.mainPid ?? 0) : 0;
      if (pid !== seen.pid) seen = { ...seen, pid, sinceMs: performance.now() };
      if (pid !== 0) return performance.now() - seen.sinceMs >= Math.max(stableMs, REPORT_LAG_MS);
      if (signal.aborted && performance.now() - outageAtMs > AFTER_OUTAGE_MS)
        throw await (pod === null ? this.#notRecreated() : this.#startFailed(whyDown(pod, place.container)));
      return false;
    };
    await patiently(() =>
      isStable().catch((error: unknown) => {
        if (error instanceof RuntimeOutage) outageAtMs = performance.now();
        throw error;
      }),
    );
    await record.change({ installed: null, parkedFrom: null });
  }

  /** The log since the agent's last start, or as much of it as the kubelet keeps. */
  async logTail(maxLines: number): Promise<string[]> {
    const { api, place } = this.#parts;
    const { state, restarts } = await this.status();
    if (state === 'starting') return [];
    const read = (previous: boolean) => api.log(place.pod, place.container, maxLines, previous);
    const logs = await Promise.all([state === 'running' && restarts > 0 ? read(true) : [], read(false)]);
    return logs.flat().slice(-maxLines);
  }

  /** Takes the next step towards a container with the installed image. @returns whether one was needed */
  async #steer(pod: V1Pod): Promise<boolean> {
    const { api, place, record } = this.#parts;
    const known = await record.read();
    const { installed, parkedFrom } = known;
    const stop = stopOf(pod, place.container);
    if (stop === 'under_way') return true;
    if (pod.metadata?.finalizers?.includes(HOLD_FINALIZER)) await this.#unpin(pod);
    else if (isTerminating(pod) || installed === null) return isTerminating(pod);
    else if (stop === 'done') {
      const status = containerStatusOf(pod, place.container);
      const hasRun = (status?.state?.terminated ?? status?.lastState?.terminated) !== undefined;
      const restartCount = (status?.restartCount ?? 0) + Number(hasRun);
      await record.change({ startedAs: { podUid: pod.metadata?.uid ?? '', restartCount } });
      await api.patchPod(pod, imagePatch(pod.spec, '/spec', place, { from: parkedFrom, to: installed.reference }));
    } else if ((imageOf(pod, place.container, known)?.digest ?? installed.digest) === installed.digest) return false;
    // It was recreated from a template that names another image.
    else await this.#park(pod);
    return true;
  }

  async #noteInstalled(pod: V1Pod): Promise<void> {
    const { place, record } = this.#parts;
    await record.change((now) => ({ installed: now.installed ?? imageOf(pod, place.container, now) }));
  }

  async #park(pod: V1Pod): Promise<void> {
    const { api, place, record } = this.#parts;
    if (isParked(pod, place.container)) return;
    await record.change({ parkedFrom: containerOf(pod.spec, place.container)?.image ?? null });
    await api.patchPod(pod, imagePatch(pod.spec, '/spec', place, { from: null, to: PARKED_IMAGE }));
  }

  /** With `OrderedReady`, the turn lasts until the attempt ends, because this pod's absence would block others. */
  async #passTurn(): Promise<void> {
    const { api, place, template } = this.#parts;
    if (!isOrdered(await api.statefulSet(place.statefulSet))) template.turn = null;
  }

  async #pin(pod: V1Pod): Promise<boolean> {
    const { finalizers } = pod.metadata ?? {};
    if (finalizers?.includes(HOLD_FINALIZER)) return true;
    const [path, value] = finalizers ? ['/-', HOLD_FINALIZER] : ['', [HOLD_FINALIZER]];
    return this.#parts.api.patchPod(pod, [{ op: 'add', path: `/metadata/finalizers${path}`, value }]);
  }

  async #unpin(pod: V1Pod): Promise<boolean> {
    const index = pod.metadata?.finalizers?.indexOf(HOLD_FINALIZER) ?? -1;
    if (index === -1) return true;
    const path = `/metadata/finalizers/${index}`;
    return this.#parts.api.patchPod(pod, [
      { op: 'test', path, value: HOLD_FINALIZER },
      { op: 'remove', path },
    ]);
  }

  async #notRecreated(): Promise<RuntimeError> {
    const { api, place } = this.#parts;
    const blocker = await unreadyPredecessor(this.#parts, await api.statefulSet(place.statefulSet));
    const why = blocker ?? `see the events of the StatefulSet ${place.statefulSet}`;
    return new RuntimeError('start_failed', `${place.pod} has not been recreated: ${why}`);
  }

  async #startFailed(cause: string): Promise<RuntimeError> {
    const lines = await this.logTail(EXIT_LOG_LINES).catch((error: unknown) => [describeError(error).message]);
    return startFailed(this.#parts.place.pod, cause, errorLine(lines));
  }
}

/** Repeats a step until it is done, also through an outage of the API server. @returns false if the signal aborts */
async function patiently(isDone: () => Promise<boolean>, signal?: AbortSignal): Promise<boolean> {
  while (!signal?.aborted) {
    try {
      if (await isDone()) return true;
      await sleep(POLL_MS);
    } catch (error) {
      if (!(error instanceof RuntimeOutage)) throw error;
      await sleep(RETRY_MS);
    }
  }
  return false;
}
