import { WEEKDAYS, type Weekday, type WeeklyWindow } from './weekly-window.ts';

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
