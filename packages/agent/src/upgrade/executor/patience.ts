import { setTimeout as sleep } from 'node:timers/promises';
import { describeError } from '../../errors/agent-error.ts';
import type { ManagedService } from '../../lifecycle/managed-service.ts';

/** Enough for a restart of Docker or systemd. Nobody is called meanwhile, although the node may be down. */
const PATIENCE_MS = 90_000;
/** After this time, somebody may have failed over. */
const FAILOVER_MS = 15_000;
const RETRY_MS = 500;

/** For how long a step is repeated after an error: not at all, while the patience lasts, or until it works. */
export type Repeat = 'never' | 'patiently' | 'endlessly';

/** The time for which one execution repeats steps that have failed through no fault of the release. */
export class Patience {
  readonly #service: ManagedService;
  readonly #now: () => number;
  #usedMs = 0;

  constructor(service: ManagedService, now: () => number) {
    this.#service = service;
    this.#now = now;
  }

  /** @throws the last error of `step` */
  async with<T>(step: () => Promise<T>, after: (error: unknown) => Repeat, report: (note: string) => void): Promise<T> {
    let failedAtMs: number | undefined;
    for (;;) {
      try {
        return await step();
      } catch (error) {
        const nowMs = this.#now();
        // The clock may be set back.
        this.#usedMs += Math.max(RETRY_MS, nowMs - (failedAtMs ?? nowMs));
        failedAtMs = nowMs;
        if (this.#usedMs >= FAILOVER_MS) this.#service.wasOutOfReach = true;
        const repeat = after(error);
        if (repeat === 'never' || (repeat === 'patiently' && this.#usedMs >= PATIENCE_MS)) throw error;
        report(`trying again: ${describeError(error).message}`);
        await sleep(RETRY_MS);
      }
    }
  }
}
