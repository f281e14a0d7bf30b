import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { phaseOfStep } from '@hoodcloud/domain/state/upgrade-phase';
import { pause } from '../host/timers.ts';
import { type RunEnvironment, runAttempt } from './attempt/attempt-run.ts';
import { hasStaleReserve, reserveOf } from './attempt/rollback-reserve.ts';
import type { Component } from './executor/action.ts';
import type { AttemptRecord } from './record/attempt-record.ts';
import { recordedRequest } from './record/upgrade-request.ts';
import type { UpgradeHandler } from './upgrade-handler.ts';

/** Checking the disk is cheap. A retry that fails although the disk looks writable, as with a quota, backs off. */
const POLL_MS = 1_000;
const BACKOFF = { firstMs: 1_000, capMs: 60_000 };
/** With nothing to do, only the expiry of a reserve is left to notice. */
const IDLE_MS = 3_600_000;

export interface DiskRecoveryOptions {
  readonly environment: RunEnvironment;
  readonly handler: Pick<UpgradeHandler, 'inTurn' | 'tidyInTurn' | 'byHand'>;
  readonly component: Component;
  /** False if another process runs the component's attempts. Only its reserve is then looked after. */
  readonly runsAttempts: boolean;
  /** Whether a staged upgrade owns the component's download, which a cleanup would delete. */
  readonly isStaged: () => Promise<boolean>;
}

/**
 * Finishes what a full or read-only disk kept one component's attempts from doing: a rollback, a cleanup, writing a
 * result, or releasing the reserve. It works from the records, so it continues after a restart.
 */
export class DiskRecovery {
  readonly #options: DiskRecoveryOptions;
  #woken = new AbortController();

  constructor(options: DiskRecoveryOptions) {
    this.#options = options;
  }

  /** Call after each result. */
  wake(): void {
    this.#woken.abort();
  }

  async run(signal: AbortSignal): Promise<void> {
    const wake = () => this.wake();
    signal.addEventListener('abort', wake, { once: true });
    while (!signal.aborted) {
      this.#woken = new AbortController();
      await this.finish(signal);
      await pause(IDLE_MS, this.#woken.signal, { ref: false });
    }
  }

  /** Resolves when nothing waits for the disk any more, or when the signal aborts. */
  async finish(signal?: AbortSignal): Promise<void> {
    const { environment, component } = this.#options;
    for (let tries = 0; !signal?.aborted;) {
      let pauseMs = POLL_MS;
      try {
        if (!(await this.#hasWork())) return;
        if (await reserveOf(environment.store, component).isWritable()) {
          pauseMs = backoffMs(BACKOFF, tries++);
          await this.#work();
          if (!(await this.#hasWork())) return;
        } else await this.#releaseStaleReserve().catch(() => undefined); // that works on a full disk
      } catch (error) {
        pauseMs = backoffMs(BACKOFF, tries++);
        environment.log.warn(
          { err: error, component: component.binaryName },
          'could not recover from a disk fault yet',
        );
      }
      await pause(pauseMs, signal);
    }
  }

  async #hasWork(): Promise<boolean> {
    const { environment, component } = this.#options;
    if (this.#unsaved().length > 0 || (await this.#waiting()) !== null) return true;
    return hasStaleReserve(environment.store, component, environment.now());
  }

  /** Each part reads its records again in the component's queue, because a command may have come first. */
  async #work(): Promise<void> {
    const { environment, handler, component, isStaged } = this.#options;
    const { store, log } = environment;
    await handler.inTurn(component, async () => {
      for (const record of this.#unsaved()) await store.save(record);
      const record = await this.#waiting();
      if (record === null) return;
      const isCleanup = record.outcome === 'rolled_back';
      if (isCleanup ? await isStaged() : await this.#wasTakenOver(record)) delete record.progress.waitsForDisk;
      else if (isCleanup) await runAttempt(environment, component, record, recordedRequest(record), () => undefined);
      else return;
      await store.save(record);
    });
    if ((await this.#waiting())?.outcome === 'failed_rollback') {
      await handler.byHand(component.binaryName, async (operations) => {
        const record = await this.#waiting();
        if (record?.outcome !== 'failed_rollback') throw new Error('a command has finished the rollback meanwhile');
        log.info({ attempt: record.attemptId }, 'the disk is writable again; continuing the rollback');
        return operations.takeBack(record, component);
      });
    }
    await this.#releaseStaleReserve();
  }

  async #releaseStaleReserve(): Promise<void> {
    const { environment, handler, component } = this.#options;
    const isStale = () => hasStaleReserve(environment.store, component, environment.now());
    if (!(await isStale())) return;
    await handler.tidyInTurn(component, async () => {
      if (await isStale()) await reserveOf(environment.store, component).release();
    });
  }

  #unsaved(): AttemptRecord[] {
    const { environment, component } = this.#options;
    return environment.store.unsaved().filter(({ binaryName }) => binaryName === component.binaryName);
  }

  /** The finished attempt whose undo waits for the disk, unless a later one has changed the host. */
  async #waiting(): Promise<AttemptRecord | null> {
    const { environment, component, runsAttempts } = this.#options;
    if (!runsAttempts) return null;
    const records = (await environment.store.list()).filter(({ binaryName }) => binaryName === component.binaryName);
    const latest = records.find(({ outcome, progress }) => outcome !== 'rolled_back' || progress.waitsForDisk);
    return latest?.progress.waitsForDisk && latest.outcome !== null ? latest : null;
  }

  /** An operator has started the node as it is, and its files must not change under it. */
  async #wasTakenOver({ progress }: AttemptRecord): Promise<boolean> {
    const stuck = progress.steps.findLast(({ state }) => state === 'compensate_failed');
    if (stuck === undefined || phaseOfStep(stuck.name) !== 'MUTATING') return false;
    const { held, state } = await this.#options.component.runtime.status();
    return !held && state === 'running';
  }
}
