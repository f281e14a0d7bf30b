import { Temporal } from 'temporal-polyfill/implementation';
import { isoTime } from './iso-time.ts';
import { firstMoment } from './weekly-window.ts';

const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];

/**
 * A moment in a zone's local time and in UTC: `Tue 2026-12-01 22:00 Europe/Berlin (2026-12-01T21:00:00.000Z)`.
 * @param ms epoch milliseconds
 */
export function zoneTime(ms: number, timeZone: string): string {
  const there = Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO(timeZone);
  const clock = there.toPlainTime().toString({ smallestUnit: 'minute' });
  return `${DAYS[there.dayOfWeek - 1]} ${there.toPlainDate().toString()} ${clock} ${timeZone} (${isoTime(ms)})`;
}

/**
 * Like `firstMoment`, for a local time written as `2026-12-24T08:00:00`. A date alone means midnight.
 * @returns epoch milliseconds
 */
export function momentOf(clock: string, timeZone: string): number {
  return firstMoment(Temporal.PlainDateTime.from(clock), timeZone);
}
