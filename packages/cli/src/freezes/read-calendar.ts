import { isTimeZone } from '@hoodcloud/domain/time/time-zone';
import { momentOf } from '@hoodcloud/domain/time/zone-time';
import ICAL from 'ical.js';
import { CliError } from '../core/cli-error.ts';
import type { Source } from '../imports/read-source.ts';
import { calendarEvents, type WholeEvent } from './calendar-events.ts';
import { type CalendarLines, calendarLines } from './calendar-lines.ts';
import { eventProblems } from './event-problems.ts';
import { listedTimes, type StepCount, startTimes } from './start-times.ts';

/** One occurrence of a calendar event. Times are epoch milliseconds. */
export interface Occurrence {
  readonly uid: string;
  /** Identifies an occurrence by its original start time; empty if the event does not repeat. */
  readonly key: string;
  readonly summary: string;
  readonly from: number;
  readonly to: number;
}

/** Selects events from a calendar. Times are epoch milliseconds. */
export interface CalendarQuery {
  /** The zone for times without one; null uses the calendar's. */
  readonly timeZone: string | null;
  /** Only what ends after this. */
  readonly after: number;
  /** Only what begins before this. */
  readonly before: number;
  /** Only events whose summary or category has this text; null: all. */
  readonly matching: string | null;
}

const DAY_MS = 86_400_000;

/**
 * Expands the events of a calendar into occurrences, without the cancelled ones.
 * @throws CliError listing every problem by line; no part of the file may be used then
 */
export function readCalendar({ name, text }: Source, query: CalendarQuery): Occurrence[] {
  const lines = calendarLines(text);
  const zone = query.timeZone ?? lines.zone;
  const problems = [...lines.problems, ...lines.events.flatMap((event) => eventProblems(event, lines, zone))];
  if (zone !== null && !isTimeZone(zone))
    problems.push(`"${zone}" is not a time zone; pass an IANA name with --time-zone`);
  if (problems.length > 0) throw broken(name, problems);
  try {
    const total = { steps: 0 };
    // Every rule is expanded first, so that a calendar over the limit is refused before the costly work on time zones.
    const expanded = calendarEvents(text).map((event) => expand(event, query, zone ?? 'UTC', total));
    for (const { event, exceptions } of expanded) {
      for (const one of [event, ...exceptions]) requireEndAfterStart(one, lines, query, zone ?? 'UTC');
    }
    return inOrder(expanded.flatMap((event) => occurrencesOf(event, query, zone ?? 'UTC')));
  } catch (error) {
    throw broken(name, [error instanceof Error ? error.message : String(error)], error);
  }
}

/** A freeze with a mistyped end must not vanish. An event that would not be imported anyway does no harm. */
function requireEndAfterStart(event: ICAL.Event, { events }: CalendarLines, query: CalendarQuery, zone: string): void {
  const { component, startDate, endDate, summary, uid } = event;
  if (isCancelled(component) || !matches(component, String(summary ?? ''), query.matching)) return;
  const from = momentIn(startDate, zone);
  if (from <= momentIn(endDate, zone) || (from < query.after && !event.isRecurring())) return;
  const end = endDate.toICALString().replace('Z', '');
  const same = events.filter(({ lines }) => lines.some(({ name, value }) => name === 'UID' && value === uid));
  const line = [...same, ...events]
    .flatMap(({ lines }) => lines)
    .find(({ name, value }) => name === 'DTEND' && value.startsWith(end));
  throw new Error(`line ${line?.number ?? 1}: the event ends before it starts`);
}

function inOrder(found: readonly Occurrence[]): Occurrence[] {
  return found.toSorted((one, other) => one.from - other.from || (one.uid < other.uid ? -1 : 1));
}

function broken(name: string, details: readonly string[], cause?: unknown): CliError {
  return new CliError(`${name} is not a valid calendar; nothing was changed.`, { details, cause });
}

interface ExpandedEvent {
  readonly event: ICAL.Event;
  readonly exceptions: readonly ICAL.Event[];
  /** The original start times, if it repeats. A few may be after the period. */
  readonly times: readonly ICAL.Time[];
}

function expand({ master, changed }: WholeEvent, query: CalendarQuery, zone: string, total: StepCount): ExpandedEvent {
  const event = new ICAL.Event(master, { exceptions: [...changed] });
  if (!event.isRecurring() || isCancelled(master)) return { event, exceptions: [], times: [] };
  const exceptions = changed.map((component) => new ICAL.Event(component));
  // An occurrence can be moved into the period from a later date.
  const until = exceptions.reduce(
    (latest, { recurrenceId }) => Math.max(latest, momentIn(recurrenceId, zone) + DAY_MS),
    query.before,
  );
  return { event, exceptions, times: startTimes(event, (time) => dayOf(time) - DAY_MS >= until, total) };
}

/** Midnight UTC of the date. Offsets differ by about a day at most, and computing the exact moment is slow. */
function dayOf({ year, month, day }: ICAL.Time): number {
  return Date.UTC(year, month - 1, day);
}

function occurrencesOf({ event, exceptions, times }: ExpandedEvent, query: CalendarQuery, zone: string): Occurrence[] {
  const master = event.component;
  const repeats = event.isRecurring();
  const found: Occurrence[] = [];
  const add = (item: ICAL.Event, key: string, start: ICAL.Time, end: ICAL.Time) => {
    const summary = String(item.summary ?? '').trim() || 'no summary';
    const [from, to] = [momentIn(start, zone), momentIn(end, zone)];
    if (isCancelled(item.component) || !matches(item.component, summary, query.matching)) return;
    if (from < to && query.after < to && from < query.before) found.push({ uid: event.uid, key, summary, from, to });
  };
  if (!repeats) {
    const id = master.getFirstPropertyValue('recurrence-id');
    add(event, id === null ? '' : keyOf(String(id)), event.startDate, event.endDate);
    return found;
  }
  const excluded = listedTimes(master, 'exdate');
  for (const time of new Map(times.map((one) => [momentIn(one, zone), one])).values()) {
    if (excluded.some((id) => refersTo(id, time, zone))) continue;
    const moved = exceptions.findLast(({ recurrenceId }) => refersTo(recurrenceId, time, zone));
    const { item, startDate, endDate } = moved
      ? { item: moved, startDate: moved.startDate, endDate: moved.endDate }
      : event.getOccurrenceDetails(time);
    add(item, keyOf(time.toString()), startDate, endDate);
  }
  return found;
}

/** Whether an EXDATE or RECURRENCE-ID means this occurrence. Outlook names a whole day by its local midnight. */
function refersTo(id: ICAL.Time, time: ICAL.Time, zone: string): boolean {
  const isByDay = id.isDate || (time.isDate && id.zone !== ICAL.Timezone.utcTimezone);
  if (isByDay) return id.year === time.year && id.month === time.month && id.day === time.day;
  return Math.abs(dayOf(id) - dayOf(time)) <= 2 * DAY_MS && momentIn(id, zone) === momentIn(time, zone);
}

const keyOf = (time: string) => time.toLowerCase().replaceAll(/[^0-9tz]/g, '');

/** Whole days and times without a zone are meant in the zone of the calendar. */
function momentIn(time: ICAL.Time, zone: string): number {
  const named = !time.isDate && time.zone !== ICAL.Timezone.localTimezone && time.zone !== null;
  return named ? time.toUnixTime() * 1000 : momentOf(time.toString().slice(0, 19), zone);
}

function isCancelled(event: ICAL.Component): boolean {
  return String(event.getFirstPropertyValue('status') ?? '').toUpperCase() === 'CANCELLED';
}

function matches(event: ICAL.Component, summary: string, wanted: string | null): boolean {
  if (wanted === null) return true;
  const categories = event.getAllProperties('categories').flatMap((property) => property.getValues());
  return [summary, ...categories].some((text) => String(text).toLowerCase().includes(wanted.toLowerCase()));
}
