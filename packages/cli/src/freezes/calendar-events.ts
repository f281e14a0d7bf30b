import { isTimeZone } from '@hoodcloud/domain/time/time-zone';
import { momentOf } from '@hoodcloud/domain/time/zone-time';
import ICAL from 'ical.js';
import { unfoldedText } from './calendar-lines.ts';

/** No zone changes its offset and changes it back within this time. */
const PERIOD_MS = 14 * 86_400_000;

/** Uses the current IANA rules for a zone, even if the calendar has its own VTIMEZONE for it. */
class IanaZone extends ICAL.Timezone {
  /** By period. A rule asks for the offset of every candidate, and looking one up is slow. */
  readonly #offsetsAtStart = new Map<number, number>();

  override utcOffset(time: ICAL.Time): number {
    const { year, month, day, hour, minute, second } = time;
    const clock = Date.UTC(year, month - 1, day, hour, minute, second);
    const period = Math.floor(clock / PERIOD_MS);
    const offset = this.#offsetAtStartOf(period);
    return offset === this.#offsetAtStartOf(period + 1) ? offset : this.#offsetAt(clock);
  }

  #offsetAtStartOf(period: number): number {
    const offset = this.#offsetsAtStart.get(period) ?? this.#offsetAt(period * PERIOD_MS);
    this.#offsetsAtStart.set(period, offset);
    return offset;
  }

  #offsetAt(clock: number): number {
    return Math.round((clock - momentOf(new Date(clock).toISOString().slice(0, 19), this.tzid)) / 1000);
  }
}

/** The events of a file of one or more calendars. @throws Error of the parser */
export function calendarEvents(text: string): WholeEvent[] {
  const parsed: unknown[] = ICAL.parse(unfoldedText(text));
  const calendars = Array.isArray(parsed[0]) ? parsed : [parsed];
  return eventsOf(calendars.map((one) => withKnownZones(new ICAL.Component(one as unknown[]))));
}

function withKnownZones(calendar: ICAL.Component): ICAL.Component {
  const own = calendar.getTimeZoneByID.bind(calendar);
  const zones = new Map<string, ICAL.Timezone>();
  calendar.getTimeZoneByID = (tzid) => {
    const zone = zones.get(tzid) ?? (isTimeZone(tzid) ? new IanaZone({ tzid }) : own(tzid));
    zones.set(tzid, zone);
    return zone;
  };
  return calendar;
}

/** An event with its individually changed or cancelled occurrences. */
export interface WholeEvent {
  readonly master: ICAL.Component;
  readonly changed: readonly ICAL.Component[];
}

/** The end of an all-day event is exclusive, but people write its one day twice, and calendars show it on that day. */
function lastingItsDay(event: ICAL.Component): ICAL.Component {
  const { startDate, endDate } = new ICAL.Event(event, { exceptions: [] });
  if (startDate.isDate && String(startDate) === String(endDate)) {
    event.removeAllProperties('dtend');
    event.removeAllProperties('duration');
  }
  return event;
}

/** Groups events by UID. Among duplicates, the highest SEQUENCE wins. */
function eventsOf(calendars: readonly ICAL.Component[]): WholeEvent[] {
  const byUid = new Map<string, ICAL.Component[]>();
  for (const event of calendars.flatMap((one) => one.getAllSubcomponents('vevent'))) {
    const uid = String(event.getFirstPropertyValue('uid'));
    const same = byUid.get(uid) ?? [];
    same.push(lastingItsDay(event));
    byUid.set(uid, same);
  }
  const sequence = (event: ICAL.Component) => Number(event.getFirstPropertyValue('sequence') ?? 0);
  return [...byUid.values()].flatMap((events) => {
    const ordered = events.toSorted((one, other) => sequence(one) - sequence(other));
    const changed = ordered.filter((event) => event.hasProperty('recurrence-id'));
    const master = ordered.findLast((event) => !event.hasProperty('recurrence-id'));
    // Changed occurrences without a master event count as separate events.
    return master ? [{ master, changed }] : changed.map((event) => ({ master: event, changed: [] }));
  });
}
