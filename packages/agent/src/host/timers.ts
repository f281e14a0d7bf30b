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
