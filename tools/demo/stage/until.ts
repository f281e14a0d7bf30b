import { setTimeout as sleep } from 'node:timers/promises';

/** A wait timed out. */
export class WaitedInVain extends Error {
  readonly code = 'waited_in_vain';
}

/**
 * Polls `probe` every 200 ms until it returns something other than null.
 * @throws WaitedInVain after `timeoutMs`; an AbortError when `signal` aborts
 */
export async function until<Found>(
  what: string,
  timeoutMs: number,
  signal: AbortSignal,
  probe: () => Promise<Found | null>,
): Promise<Found> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const found = await probe();
    if (found !== null) return found;
    if (performance.now() > deadline)
      throw new WaitedInVain(`Timed out after ${timeoutMs / 1000} s waiting for ${what}`);
    await sleep(200, undefined, { signal });
  }
}
