// Never Node's own Temporal, which refuses zones that `Intl` accepts and that users have stored, such as SystemV/PST8.
import { Temporal } from 'temporal-polyfill/implementation';
import { isZoneAbbreviation } from './time-zone.ts';

/** Weekday names in ISO 8601 order. */
export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Weekday = (typeof WEEKDAYS)[number];

/** Times of the week, by the clock of a time zone, in which nodes may be started. */
export interface WeeklyWindow {
  /** IANA name, such as Europe/Berlin. */
  readonly time_zone: string;
  readonly weekly: readonly {
    readonly days: readonly Weekday[];
    /** Time of day, `22:00`. */
    readonly from: string;
    /** Time of day. If it is not after `from`, it is on the next day. */
    readonly to: string;
  }[];
  /** Nothing starts when fewer minutes than this are left of the window. The default is 0. */
  readonly min_left_minutes?: number | undefined;
}

/** A period in which nodes may start, in epoch milliseconds. `to` is exclusive. */
export interface Opening {
  readonly from: number;
  readonly to: number;
}

/** The state of a window at one moment. Times are epoch milliseconds. */
export interface WindowState {
  /** Whether something may start. */
  readonly open: boolean;
  /** When it closes; null if it is closed now or never closes. */
  readonly closesAt: number | null;
  /** When it next opens (after closing, if it is open now); null if never. */
  readonly opensAt: number | null;
}

/** Every weekly range opens within this many days, even if a clock change skips one opening. */
const DAYS_AHEAD = 15;
/** The longest opening starts on the previous day. One more day covers differences between zones. */
const DAYS_BACK = 2;
const MINUTE_MS = 60_000;
/** An opening that lasts longer than the search range counts as endless. */
const NEVER_CLOSES_MS = (DAYS_AHEAD - 2) * 24 * 60 * MINUTE_MS;

/**
 * The first moment at which a zone's local time is at or after the given time. A time that is skipped in spring maps to
 * the moment of the jump, and a time that occurs twice in autumn maps to its first occurrence.
 */
export function firstMoment(clock: Temporal.PlainDateTime, timeZone: string): number {
  const shown = clock.toZonedDateTime(timeZone, { disambiguation: 'earlier' });
  if (shown.toPlainDateTime().equals(clock)) return shown.epochMilliseconds;
  const jump = shown.getTimeZoneTransition('next');
  return (jump ?? shown).epochMilliseconds;
}

/** The openings sorted by start, with those that touch merged. */
function merged(openings: readonly Opening[]): Opening[] {
  const whole: Opening[] = [];
  for (const next of openings.toSorted((a, b) => a.from - b.from)) {
    const last = whole.at(-1);
    if (last !== undefined && next.from <= last.to) {
      whole[whole.length - 1] = { from: last.from, to: Math.max(last.to, next.to) };
    } else whole.push(next);
  }
  return whole;
}

const isSome = ({ from, to }: Opening): boolean => from < to;

function openingsOn(date: Temporal.PlainDate, { time_zone, weekly }: WeeklyWindow): Opening[] {
  const day = WEEKDAYS[date.dayOfWeek - 1];
  return weekly
    .filter(({ days }) => day !== undefined && days.includes(day))
    .map(({ from, to }) => ({
      from: firstMoment(date.toPlainDateTime(from), time_zone),
      to: firstMoment(date.add({ days: to > from ? 0 : 1 }).toPlainDateTime(to), time_zone),
    }))
    .filter(isSome);
}

/** The openings from two days before `now` to two weeks after it. */
export function openingsAround(window: WeeklyWindow, now: number): Opening[] {
  if (isZoneAbbreviation(window.time_zone)) return [];
  const today = Temporal.Instant.fromEpochMilliseconds(now).toZonedDateTimeISO(window.time_zone).toPlainDate();
  const days = Array.from({ length: DAYS_BACK + DAYS_AHEAD + 1 }, (_, day) => today.add({ days: day - DAYS_BACK }));
  const minLeft = (window.min_left_minutes ?? 0) * MINUTE_MS;
  const whole = merged(days.flatMap((date) => openingsOn(date, window)));
  return whole.map(({ from, to }) => ({ from, to: to - minLeft })).filter(isSome);
}

/**
 * The combined state of several windows, which is open if any of them is.
 * @param now epoch milliseconds
 */
export function windowState(windows: readonly WeeklyWindow[], now: number): WindowState {
  const openings = merged(windows.flatMap((window) => openingsAround(window, now)));
  const current = openings.find(({ from, to }) => from <= now && now < to);
  const next = openings.find(({ from }) => from > now);
  const closesAt = current === undefined || current.to > now + NEVER_CLOSES_MS ? null : current.to;
  return { open: current !== undefined, closesAt, opensAt: next?.from ?? null };
}

const FORM = /^(?<days>[a-z,-]+) (?<from>([01]\d|2[0-3]):[0-5]\d)-(?<to>([01]\d|2[0-3]):[0-5]\d) (?<zone>\S+)$/;
const DAILY = 'daily';
const NAMES: readonly string[] = WEEKDAYS;

/** Formats a window as `mon-fri 22:00-04:00 Europe/Berlin`. Several ranges in one zone are joined by "and". */
export function weeklyWindowText({ time_zone, weekly, min_left_minutes = 0 }: WeeklyWindow): string {
  const times = weekly.map(({ days, from, to }) => `${daysText(days)} ${from}-${to}`);
  const left = min_left_minutes > 0 ? `, except the last ${min_left_minutes} min` : '';
  return `${times.join(' and ')} ${time_zone}${left}`;
}

/**
 * Parses a window such as `mon-fri 22:00-04:00 Europe/Berlin`. Days are `daily`, or comma-separated names and ranges.
 * The zone name is not validated. Null if the text has another form.
 */
export function parseWeeklyWindow(text: string): WeeklyWindow | null {
  const { days: named = '', from = '', to = '', zone = '' } = FORM.exec(text.trim().replace(/\s+/g, ' '))?.groups ?? {};
  const days = named === DAILY ? WEEKDAYS : named.split(',').map(daysOfRange);
  const chosen = WEEKDAYS.filter((day) => days.flat().includes(day));
  if (days.some((part) => part === null) || chosen.length === 0) return null;
  return { time_zone: zone, weekly: [{ days: chosen, from, to }] };
}

/** `fri-mon` wraps around the end of the week. Null for an unknown day. */
function daysOfRange(range: string): readonly Weekday[] | null {
  const [first = '', last = first, ...more] = range.split('-');
  const from = NAMES.indexOf(first);
  const to = NAMES.indexOf(last);
  if (from < 0 || to < 0 || more.length > 0) return null;
  return WEEKDAYS.filter((_, day) => (from <= to ? from <= day && day <= to : from <= day || day <= to));
}

function daysText(days: readonly Weekday[]): string {
  const runs: Weekday[][] = [];
  for (const day of WEEKDAYS.filter((one) => days.includes(one))) {
    const run = runs.at(-1);
    const last = run?.at(-1);
    if (run && last && WEEKDAYS.indexOf(day) === WEEKDAYS.indexOf(last) + 1) run.push(day);
    else runs.push([day]);
  }
  if (runs[0]?.length === WEEKDAYS.length) return DAILY;
  return runs.map((run) => (run.length < 3 ? run.join(',') : `${run[0]}-${run.at(-1)}`)).join(',');
}
