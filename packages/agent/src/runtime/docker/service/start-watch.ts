import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeOutage, type StartOptions } from '../../contract/runtime-adapter.ts';
import { restartedBy, type StartVerdict, startFailed } from '../../service/error-line.ts';
import type { ContainerView } from '../api/docker-api.ts';
import { describeEnd } from './container-state.ts';

const POLL_MS = 200;

type StatusSample = Pick<ContainerView, 'State' | 'RestartCount'>;

/**
 * Evaluates a start from a series of polls, because a successful `docker start` proves nothing. A container is up when
 * it has run for the stable time without a restart. Times are milliseconds of any clock.
 */
export class StartEvaluator {
  readonly #stableMs: number;
  readonly #toleratedRestarts: number;
  /** The restart count of a container that was already running, else 0: Docker resets it at each start. */
  readonly #restartsBefore: number;
  #startedAt: string | undefined;
  #sinceMs = 0;

  constructor(stableMs: number, toleratedRestarts = 0, restartsBefore = 0) {
    this.#stableMs = stableMs;
    this.#toleratedRestarts = toleratedRestarts;
    this.#restartsBefore = restartsBefore;
  }

  evaluate({ State, RestartCount }: StatusSample, nowMs: number): StartVerdict {
    const restarts = RestartCount - this.#restartsBefore + Number(State.Restarting);
    if (restarts > this.#toleratedRestarts) {
      // Once it runs again, Docker shows exit code 0, whatever the last run exited with.
      const ended = State.Running && !State.Restarting ? 'it exited' : describeEnd(State);
      return { kind: 'failed', cause: `${ended}, and ${restartedBy('Docker', restarts, this.#toleratedRestarts)}` };
    }
    if (State.Restarting) return { kind: 'wait' };
    if (!State.Running) return { kind: 'failed', cause: describeEnd(State) };
    if (this.#startedAt !== State.StartedAt) {
      this.#startedAt = State.StartedAt;
      this.#sinceMs = nowMs;
    }
    return nowMs - this.#sinceMs >= this.#stableMs ? { kind: 'stable' } : { kind: 'wait' };
  }

  /** The time until the next poll. The last one falls on the end of the stable time. */
  pauseMs(nowMs: number): number {
    const leftMs = this.#sinceMs + this.#stableMs - nowMs;
    return leftMs > 0 ? Math.min(POLL_MS, Math.ceil(leftMs)) : POLL_MS;
  }
}

/**
 * Polls until the start is stable.
 * @param errorLine returns the log line that best explains why the node exited
 * @param hasProcess a busy Docker reports a container as running for seconds after its process has exited
 * @throws RuntimeError `start_failed` with the cause, also when the signal aborts first; RuntimeOutage if Docker has restarted
 */
export async function watchStart(
  service: string,
  look: () => Promise<StatusSample>,
  { stableMs, toleratedRestarts, signal, restartsBefore }: StartOptions & { readonly restartsBefore: number },
  errorLine: () => Promise<string | undefined>,
  hasProcess: (sample: StatusSample) => Promise<boolean>,
): Promise<void> {
  const evaluate = new StartEvaluator(stableMs, toleratedRestarts, restartsBefore);
  for (;;) {
    const sample = await look();
    const nowMs = performance.now();
    const verdict = evaluate.evaluate(sample, nowMs);
    if (verdict.kind === 'stable' && (await hasProcess(sample))) return;
    if (verdict.kind === 'failed') {
      const said = await errorLine();
      if (mayHaveBeenStopped(sample) && wasStartedAnew(sample, await look()))
        throw new RuntimeOutage('engine_unreachable', `${service} was stopped and started, as by a restart of Docker`);
      throw startFailed(service, verdict.cause, said);
    }
    if (signal.aborted) throw startFailed(service, 'it did not become stable within the start timeout');
    await sleep(evaluate.pauseMs(nowMs));
  }
}

/** A clean exit, SIGKILL after Docker's own timeout, and SIGTERM. */
const STOP_EXIT_CODES: readonly number[] = [0, 137, 143];

function mayHaveBeenStopped({ State }: StatusSample): boolean {
  return !State.Running && !State.OOMKilled && STOP_EXIT_CODES.includes(State.ExitCode);
}

/** Docker stops its containers while it still answers, and does not count their start after its return as a restart. */
function wasStartedAnew(ended: StatusSample, { State, RestartCount }: StatusSample): boolean {
  return State.StartedAt !== ended.State.StartedAt && RestartCount === 0;
}
