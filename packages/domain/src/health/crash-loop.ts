/** A node that stays up for this long, and for twice as long as it did between its crashes, has recovered. */
const RECOVERED_AFTER_MS = 60_000;

/**
 * Whether a component keeps crashing, however healthy it looks between crashes.
 * @param restartTimes epoch milliseconds of its latest unplanned restarts, newest first
 */
export function isCrashLooping(restartTimes: readonly number[], now: number): boolean {
  return hasRestarted(3, 30 * 60_000, restartTimes, now);
}

/** Whether it may be at the beginning of a crash loop. */
export function hasCrashedTwice(restartTimes: readonly number[], now: number): boolean {
  return hasRestarted(2, 3 * 60_000, restartTimes, now);
}

function hasRestarted(count: number, withinMs: number, restartTimes: readonly number[], now: number): boolean {
  const [newest] = restartTimes;
  const oldest = restartTimes[count - 1];
  if (newest === undefined || oldest === undefined || newest - oldest > withinMs) return false;
  const usualUptimeMs = (newest - oldest) / (count - 1);
  return now - newest < Math.max(RECOVERED_AFTER_MS, 2 * usualUptimeMs);
}
