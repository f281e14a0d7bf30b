import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 50;
/** Generous: the machine of a test run may be busy with ten other things. */
const WITHIN_MS = 300_000;

/**
 * Polls until a condition holds.
 * @param probe returns the result, or null, undefined or false to keep waiting; its last error becomes the cause
 * @throws Error that names the condition, on a timeout
 */
export async function until<T>(
  what: string,
  probe: () => Promise<T | null | undefined | false>,
  withinMs = WITHIN_MS,
): Promise<T> {
  const end = Date.now() + withinMs;
  for (let trouble: unknown; ; ) {
    try {
      const found = await probe();
      if (found) return found;
      trouble = undefined;
    } catch (error) {
      trouble = error;
    }
    if (Date.now() > end)
      throw new Error(`timed out after ${withinMs / 1000} s waiting for ${what}`, { cause: trouble });
    await sleep(POLL_MS);
  }
}
