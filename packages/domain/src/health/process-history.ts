import { type Reason, reason } from '../reasons/reasons.ts';
import { hasMainProcess, runsExpectedVersion } from './health-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';

/** Restarts since the command ended, as far as readings show them; a counter that was reset starts again. */
export function newRestarts(readings: readonly HealthReading[], restartsAtStart: number | null = null): number {
  let sum = 0;
  let before = restartsAtStart;
  for (const { restarts } of readings) {
    if (restarts === null) continue;
    if (before !== null) sum += restarts >= before ? restarts - before : restarts;
    before = restarts;
  }
  return sum;
}

function isSameProcess(a: HealthReading, b: HealthReading): boolean {
  return a.mainPid === b.mainPid && a.mainPidStartedAt === b.mainPidStartedAt && a.restarts === b.restarts;
}

function runsRelease(reading: HealthReading, { expectedSha256 }: HealthInput): boolean {
  return hasMainProcess(reading) && runsExpectedVersion(reading, expectedSha256);
}

/** Unplanned restarts: those that the runtime counted, or new processes that it did not count, whichever are more. */
export function restartsSinceStart(readings: readonly HealthReading[], input: HealthInput): number {
  const alive = readings.filter((reading) => runsRelease(reading, input));
  const replaced = alive.filter((reading, index) => !isSameProcess(reading, alive[index - 1] ?? reading)).length;
  return Math.max(newRestarts(readings, input.restartsAtStart ?? null), replaced);
}

/** The trailing readings that all show the same process of the new release. */
export function currentProcess(readings: readonly HealthReading[], input: HealthInput): readonly HealthReading[] {
  const last = readings.at(-1);
  if (last === undefined) return [];
  const other = readings.findLastIndex((reading) => !runsRelease(reading, input) || !isSameProcess(reading, last));
  return readings.slice(other + 1);
}

/** What fails a node immediately: a crash loop, or no main process for too long. */
export function crashOf(readings: readonly HealthReading[], input: HealthInput): Reason | null {
  const restarts = restartsSinceStart(readings, input);
  if (restarts > input.policy.maxRestarts) return reason('crash_loop', { restarts });
  const gone = readings.slice(readings.findLastIndex(hasAnyProcess) + 1);
  const goneMs = (gone.at(-1)?.receivedAt ?? 0) - (gone[0]?.receivedAt ?? 0);
  if (gone.length === 0 || goneMs < input.policy.noMainProcessMs) return null;
  return reason('no_main_process', { seconds: Math.floor(goneMs / 1000) });
}

function hasAnyProcess({ mainPid, activating, crashed }: HealthReading): boolean {
  return activating === true || (mainPid !== null && mainPid !== 0 && crashed !== true);
}
