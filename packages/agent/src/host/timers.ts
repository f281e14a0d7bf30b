import { setTimeout as sleep } from 'node:timers/promises';

/** Like `AbortSignal.timeout`, but the timer ends with the work, instead of waking the agent later to build an error. */
export async function withTimeout<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const timeout = new AbortController();
  const abort = (): void => timeout.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  const timer = setTimeout(abort, ms).unref();
  try {
    return await work(timeout.signal);
  } finally {
    clearTimeout(timer);
  }
}

/** A timer can fire this much before its time. */
const EARLY_MS = 2;

/** The delay until the next multiple of an interval, so that the polls of all nodes wake the agent only once. */
export function untilTick(intervalMs: number): number {
  return intervalMs + EARLY_MS - (Math.floor(performance.now()) % intervalMs);
}

/** Settles like `work`, or rejects when the signal aborts first. The work then continues. */
export function endedOrAborted(work: Promise<unknown>, signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve, reject) => {
    work.then(resolve, reject);
    if (signal.aborted) reject(signal.reason);
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
  });
}

/** Waits for `ms`, or until the signal aborts, which is no error. Returns whether the whole time has passed. */
export function pause(ms: number, signal: AbortSignal | undefined, { ref = true } = {}): Promise<boolean> {
  return sleep(ms, true, { signal, ref }).catch(() => false);
}

/** A queue that runs one piece of work at a time. A failure goes to its own caller, and does not affect the next. */
export function oneAtATime(): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const turn = last.then(work);
    last = turn.catch(() => undefined);
    return turn;
  };
}

/** Like `oneAtATime`, with a queue for each key. `queues` has the keys whose work is unfinished. */
export function inTurnOf<T>(queues: Map<string, Promise<unknown>>, key: string, work: () => Promise<T>): Promise<T> {
  const turn = (queues.get(key) ?? Promise.resolve()).then(work, work);
  queues.set(key, turn);
  return turn.finally(() => queues.get(key) === turn && queues.delete(key));
}
