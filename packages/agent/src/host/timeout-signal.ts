/**
 * A timeout signal that is safe inside `AbortSignal.any`. Node 20 holds the sources of a combined signal weakly and
 * garbage-collects `AbortSignal.timeout` before it fires; this one is kept alive by its timer.
 */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  const abort = (): void =>
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  setTimeout(abort, ms).unref();
  return controller.signal;
}
