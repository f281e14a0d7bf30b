const RESTARTS = 3;
const WITHIN_MS = 30 * 60_000;
/** A node that stays up for this long, and for twice as long as it did between its crashes, has recovered. */
const RECOVERED_AFTER_MS = 60_000;

/**
 * Whether a component keeps crashing, however healthy it looks between crashes.
 * @param restartTimes epoch milliseconds of its latest unplanned restarts, newest first
 */
export function isCrashLooping(restartTimes: readonly number[], now: number): boolean {
  const [newest] = restartTimes;
  const oldest = restartTimes[RESTARTS - 1];
  if (newest === undefined || oldest === undefined || newest - oldest > WITHIN_MS) return false;
  const usualUptimeMs = (newest - oldest) / (RESTARTS - 1);
  return now - newest < Math.max(RECOVERED_AFTER_MS, 2 * usualUptimeMs);
}
