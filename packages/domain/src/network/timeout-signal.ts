/**
 * A timeout signal that is safe inside `AbortSignal.any`. Node 20 holds the sources of a combined signal weakly, and
 * garbage-collects a timeout signal before it fires unless it has a listener.
 */
export function timeoutSignal(ms: number): AbortSignal {
  const signal = AbortSignal.timeout(ms);
  signal.addEventListener('abort', () => undefined, { once: true });
  return signal;
}
