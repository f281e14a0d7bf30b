import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from '../feature/feature.ts';
import { StoreNotReadyError } from './child-server.ts';

/** The pause before each restart in a row. When they are used up, the server is given up. */
const PAUSES_MS = [500, 1000, 2000, 4000, 8000, 16_000];
/** A server that ran this long has recovered, and the pauses start over. */
const RECOVERED_MS = 60_000;
/** A client may notice the server's exit before its parent does. */
const NOTICE_MS = 1_000;

/** A child server that can be started again on its port and data. */
export interface Restartable {
  /** Resolves when the current process has exited. */
  exited(): Promise<void>;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export interface Supervised {
  /** Rejects when the server was given up, and never resolves. */
  readonly failed: Promise<never>;
  /** Repeats work that has failed while the server was down or restarted. */
  despiteRestarts<T>(work: () => Promise<T>): Promise<T>;
  /** Stops supervising, then stops the server. */
  stop(): Promise<void>;
}

/** Restarts a running server whenever it exits. */
export function supervise(
  name: string,
  server: Restartable,
  log: Logger,
  pausesMs: readonly number[] = PAUSES_MS,
): Supervised {
  const stopping = new AbortController();
  const stopped = new Promise<void>((done) => stopping.signal.addEventListener('abort', () => done()));
  /** Identifies the server's current run; null while it is down. */
  let run: symbol | null = Symbol();

  async function keepRunning(): Promise<void> {
    let restarts = 0;
    let failure: Error | undefined;
    for (;;) {
      const since = performance.now();
      if (failure === undefined) await Promise.race([server.exited(), stopped]);
      if (stopping.signal.aborted) return;
      run = null;
      if (performance.now() - since >= RECOVERED_MS) restarts = 0;
      const pause = pausesMs[restarts++];
      if (pause === undefined) {
        const detail = failure ? ` ${failure.message}` : ' Its log is in the data directory.';
        throw new StoreNotReadyError(`${name} still fails after ${pausesMs.length} restarts.${detail}`);
      }
      log.error({ err: failure }, `${name} exited; restarting it`);
      await sleep(pause, undefined, { signal: stopping.signal }).catch(() => undefined); // an abort only ends the wait
      if (stopping.signal.aborted) return;
      failure = await server.start().then(
        () => void log.info({}, `${name} is running again`),
        (error: Error) => error,
      );
      if (failure === undefined) run = Symbol();
    }
  }

  async function despiteRestarts<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      const before = run;
      try {
        return await work();
      } catch (error) {
        await Promise.race([failed, sleep(NOTICE_MS)]);
        if (stopping.signal.aborted || (run !== null && run === before)) throw error;
      }
    }
  }

  const running = keepRunning();
  const failed = running.then(() => new Promise<never>(() => undefined));
  failed.catch(() => undefined); // the caller may start to wait for it later
  return {
    failed,
    despiteRestarts,
    stop: async () => {
      stopping.abort();
      await running.catch(() => undefined); // reported through `failed`
      await server.stop();
    },
  };
}
