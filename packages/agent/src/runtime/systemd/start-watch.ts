import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessIdentity } from '../../host/process-table.ts';
import type { StartOptions } from '../contract/runtime-adapter.ts';
import { restartedBy, type StartVerdict, startFailed } from '../service/error-line.ts';
import { describeEnd, hasFinalExit, type UnitView } from './unit-properties.ts';

const POLL_MS = 200;
/** The first poll can come before systemd has run the job, and the stable time counts from the first that sees the unit. */
const EARLY_POLL_MS = 20;

/** One poll of a unit that was started. */
export interface StartSample {
  readonly view: UnitView;
  readonly main: ProcessIdentity | null;
  /** The process that runs the artifact, if it is not the main process. */
  readonly worker: ProcessIdentity | null;
  /** Checksum of what the node runs; null until it runs. An `exec` in a script changes this but not the pid. */
  readonly checksum?: string | null;
  /** How often a wrapper has started the worker again. */
  readonly respawns?: number;
  readonly activating?: boolean;
}

/** `start_again`: systemd has given up (start limit), though more restarts are tolerated. */
type UnitVerdict = StartVerdict | { readonly kind: 'start_again' };

/**
 * Evaluates a start from a series of polls, because a successful `systemctl start` proves nothing. A service is up when
 * it stays active with the same processes for the stable time, without a restart. Times are milliseconds of any clock.
 */
export class StartEvaluator {
  readonly #stableMs: number;
  readonly #toleratedRestarts: number;
  readonly #conditionsCheckedBefore: number;
  /** Restarts that `reset-failed` removed from systemd's counter. */
  #restartsBefore = 0;
  #processes: string | undefined;
  #sinceMs = 0;

  /** @param conditionsCheckedBefore the unit's `conditionCheckedAt` before the start; -1 to ignore it */
  constructor(stableMs: number, toleratedRestarts = 0, conditionsCheckedBefore = -1) {
    this.#stableMs = stableMs;
    this.#toleratedRestarts = toleratedRestarts;
    this.#conditionsCheckedBefore = conditionsCheckedBefore;
  }

  evaluate({ view, main, worker, checksum, respawns = 0 }: StartSample, nowMs: number): UnitVerdict {
    // systemd counts a restart when it queues the job for it, not while the unit waits for that
    const awaited = view.subState.startsWith('auto-restart') && !view.jobQueued;
    const restarts = this.#restartsBefore + view.restarts + Number(awaited);
    const mayRestart = view.restartsByItself && !hasFinalExit(view);
    if (view.activeState === 'failed' && mayRestart && restarts < this.#toleratedRestarts) {
      this.#restartsBefore = restarts + 1;
      return { ...this.#startOver(), kind: 'start_again' };
    }
    const failure = this.#failure(view, restarts);
    if (failure !== undefined) return { kind: 'failed', cause: failure };
    if (restarts + respawns > this.#toleratedRestarts) {
      return { kind: 'failed', cause: 'the node exited, and its script or supervisor started it again' };
    }
    if (view.activeState !== 'active' || main === null) return this.#startOver();
    const processes = JSON.stringify([main, worker, checksum]);
    if (processes !== this.#processes) {
      this.#processes = processes; // a wrapper's child that is restarted again and again never gets past this
      this.#sinceMs = nowMs;
    }
    return nowMs - this.#sinceMs >= this.#stableMs ? { kind: 'stable' } : { kind: 'wait' };
  }

  /** The time until the next poll. The last one falls on the end of the stable time. */
  pauseMs(nowMs: number): number {
    const leftMs = this.#stableMs - (this.#processes === undefined ? 0 : nowMs - this.#sinceMs);
    return leftMs > 0 ? Math.min(POLL_MS, Math.ceil(leftMs)) : POLL_MS;
  }

  #failure(view: UnitView, restarts: number): string | undefined {
    // reset-failed zeroed the counter, so a crash that happened before the first poll is counted too.
    if (restarts > this.#toleratedRestarts)
      return `${describeEnd(view)}, and ${restartedBy('systemd', restarts, this.#toleratedRestarts)}`;
    if (view.activeState === 'failed') return describeEnd(view);
    if (view.activeState !== 'inactive' || view.jobQueued) return undefined;
    if (view.conditionCheckedAt === this.#conditionsCheckedBefore) {
      return 'somebody stopped it, or a unit that it requires did not start';
    }
    return view.conditionMet ? describeEnd(view) : 'a condition of the unit was not met';
  }

  #startOver(): UnitVerdict {
    this.#processes = undefined;
    return { kind: 'wait' };
  }
}

interface StartWatchOptions extends Required<StartOptions> {
  /** `conditionCheckedAt` of the unit before it was started. */
  readonly conditionsCheckedBefore: number;
  readonly startAgain: () => Promise<void>;
  /** The log line that best explains why the node exited. It goes into the error message. */
  readonly errorLine: () => Promise<string | undefined>;
}

/**
 * Polls until the start is stable.
 * @throws RuntimeError `start_failed` with the cause, also when the signal aborts first
 */
export async function watchStart(
  unit: string,
  look: () => Promise<StartSample>,
  options: StartWatchOptions,
): Promise<'stable' | 'activating'> {
  const evaluate = new StartEvaluator(options.stableMs, options.toleratedRestarts, options.conditionsCheckedBefore);
  let lateSinceMs: number | undefined;
  const beganMs = performance.now();
  // A poll right now would compete with the start for systemd, and could only see a process that is not the node yet.
  await sleep(EARLY_POLL_MS);
  for (;;) {
    const now = await look();
    const nowMs = performance.now();
    const verdict = evaluate.evaluate(now, nowMs);
    if (verdict.kind === 'stable') return 'stable';
    if (verdict.kind === 'failed') throw startFailed(unit, verdict.cause, await options.errorLine());
    if (options.signal.aborted) {
      if (options.leaveActivating && now.activating) return 'activating';
      lateSinceMs ??= nowMs;
      const mayFinish = now.view.activeState === 'active' && nowMs - lateSinceMs < options.stableMs;
      if (!(options.leaveActivating && mayFinish)) throw startFailed(unit, lateCause(now), await options.errorLine());
    }
    if (verdict.kind === 'start_again') await options.startAgain();
    const isEarly = now.view.jobQueued && nowMs - beganMs < POLL_MS;
    await sleep(Math.min(isEarly ? EARLY_POLL_MS : POLL_MS, evaluate.pauseMs(nowMs)));
  }
}

function lateCause({ view }: StartSample): string {
  if (view.activeState !== 'activating') return 'it did not become stable within the start timeout';
  return `it was still starting (${view.subState}) when the start timeout expired: raise start_seconds in the chain's runtime.yaml`;
}
