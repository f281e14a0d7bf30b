import { setTimeout as sleep } from 'node:timers/promises';

/** The pause between polls is a tenth of the time waited so far, so that long waits leave the CPU to what they wait for. */
const PAUSE_MS = { shortest: 50, longest: 250 };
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
  const started = Date.now();
  for (let trouble: unknown; ;) {
    try {
      const found = await probe();
      if (found) return found;
      trouble = undefined;
    } catch (error) {
      trouble = error;
    }
    const waited = Date.now() - started;
    if (waited > withinMs)
      throw new Error(`timed out after ${withinMs / 1000} s waiting for ${what}`, { cause: trouble });
    await pauseBetweenPolls(waited);
  }
}

/** Sleeps before the next poll of a wait that has lasted this long. */
export function pauseBetweenPolls(waitedMs: number): Promise<void> {
  return sleep(Math.min(Math.max(waitedMs / 10, PAUSE_MS.shortest), PAUSE_MS.longest));
}

/** As `until`, for evidence that is too expensive to collect at every poll. A timeout's message includes it. */
export async function untilOrExplain<T>(
  what: string,
  probe: () => Promise<T | null | undefined | false>,
  explain: () => Promise<unknown>,
  withinMs = WITHIN_MS,
): Promise<T> {
  try {
    return await until(what, probe, withinMs);
  } catch (error) {
    const evidence = await explain().catch(String);
    throw new Error(`${String(error)}\n${JSON.stringify(evidence, null, 2)}`, { cause: error });
  }
}
