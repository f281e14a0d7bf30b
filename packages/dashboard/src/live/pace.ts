/** Times are in milliseconds. */
export interface PaceOptions {
  /** Events arrive in bursts, so the work starts this long after the first request. */
  readonly gatherMs: number;
  /** The minimum pause between two runs. */
  readonly restMs: number;
  /** The pause is also at least this multiple of the last run's duration, so that a slow server gets fewer requests. */
  readonly restTimes: number;
}

/**
 * Throttles `work`: coalesces requests into one run, and pauses after each run in proportion to its duration.
 */
export class Pace {
  readonly #work: () => Promise<unknown>;
  readonly #options: PaceOptions;
  #timer: ReturnType<typeof setTimeout> | null = null;
  #working = false;
  #wanted = false;
  #notBefore = 0;

  constructor(work: () => Promise<unknown>, options: PaceOptions) {
    this.#work = work;
    this.#options = options;
  }

  ask(): void {
    if (this.#working) this.#wanted = true;
    else if (this.#timer === null) {
      const wait = Math.max(this.#options.gatherMs, this.#notBefore - Date.now());
      this.#timer = setTimeout(() => void this.#do(), wait);
    }
  }

  /** Prevents further runs. */
  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#working = true;
  }

  async #do(): Promise<void> {
    this.#timer = null;
    this.#working = true;
    this.#wanted = false;
    const began = Date.now();
    await this.#work().catch(() => undefined); // the component that shows the data also shows the error
    const ended = Date.now();
    this.#notBefore = ended + Math.max(this.#options.restMs, (ended - began) * this.#options.restTimes);
    this.#working = false;
    if (this.#wanted) this.ask();
  }
}
