import { setTimeout as sleep } from 'node:timers/promises';
import { isOutageError } from '@hoodcloud/domain/attempt/failure-class';
import { describeError, isOutage } from '../../errors/agent-error.ts';
import type { ManagedService } from '../../lifecycle/managed-service.ts';
import { RuntimeOutage } from '../../runtime/contract/runtime-adapter.ts';

/** Nobody is called meanwhile, although the node may be down. */
const PATIENCE_MS = 90_000;
/** For a runtime that answers now and then. The undo would fail too, or stop a release that works. */
const OUTAGE_PATIENCE_MS = 600_000;
/** After this time, somebody may have failed over. */
const FAILOVER_MS = 15_000;
const RETRY_MS = 500;

/** The time for which one execution repeats steps that have failed through no fault of the release. */
export class Patience {
  readonly #service: ManagedService;
  readonly #now: () => number;
  #waitedMs = 0;
  #usedMs = 0;

  constructor(service: ManagedService, now: () => number) {
    this.#service = service;
    this.#now = now;
  }

  /**
   * @param mayRepeat whether the step may be repeated after an error with this code
   * @throws the last error of `step`
   */
  async with(
    step: () => Promise<void>,
    mayRepeat: (code: string) => boolean,
    report: (note: string) => void,
  ): Promise<void> {
    let failedAtMs: number | undefined;
    for (;;) {
      try {
        return await step();
      } catch (error) {
        const { code, message } = describeError(error);
        if (!mayRepeat(code)) throw error;
        const isSilent = error instanceof RuntimeOutage || (await this.#isRuntimeSilent());
        const nowMs = this.#now();
        // The clock may be set back.
        const passedMs = Math.max(RETRY_MS, nowMs - (failedAtMs ?? nowMs));
        failedAtMs = nowMs;
        this.#waitedMs += passedMs;
        if (this.#waitedMs >= FAILOVER_MS) this.#service.wasOutOfReach = true;
        // To give up would leave the node down when the runtime is back. Heartbeats show its silence, which pages.
        if (!isSilent) this.#usedMs += passedMs;
        if (!isSilent && this.#usedMs >= (isOutageError(code) ? OUTAGE_PATIENCE_MS : PATIENCE_MS)) throw error;
        report(`trying again: ${message}`);
        await sleep(RETRY_MS);
      }
    }
  }

  #isRuntimeSilent(): Promise<boolean> {
    return this.#service.parts.runtime.status().then(() => false, isOutage);
  }
}
