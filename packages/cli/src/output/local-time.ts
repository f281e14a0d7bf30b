import { renderClock } from '@hoodcloud/domain/time/duration-text';

/** A time as the control plane writes it. A quoted one is a literal value, such as a field in a diff. */
const ISO_TIME = /(?<!")\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g;
/** Indented lines quote files and logs, except for the items of a list of errors. */
const QUOTED_LINE = /^(?! {2}- \S) /;
/** A table cell and the gap before the next column. */
const CELL = /(\S+(?: \S+)*)( {2,})?/g;

const offsetFormats = new Map<string | undefined, Intl.DateTimeFormat>();

/**
 * Rewrites the timestamps in text output as local times, `2026-12-05 22:00:00 +01`, and keeps columns aligned.
 * @param timeZone an IANA name; the system's zone by default
 */
export function localTimes(text: string, timeZone?: string): string {
  const rewriteCell = (whole: string, cell: string, gap: string | undefined) => {
    const local = cell.replace(ISO_TIME, (time) => localTime(time, timeZone));
    return gap === undefined ? local : `${local} `.padEnd(whole.length);
  };
  return text
    .split('\n')
    .map((line) => (QUOTED_LINE.test(line) ? line : line.replace(CELL, rewriteCell)))
    .join('\n');
}

/** The local time of day, `22:00:00`. */
export function localClock(time: string, timeZone?: string): string {
  return renderClock(inZone(time, timeZone).wallTime);
}

function localTime(time: string, timeZone: string | undefined): string {
  if (Number.isNaN(Date.parse(time))) return time;
  const { wallTime, zone } = inZone(time, timeZone);
  return `${wallTime.slice(0, 10)} ${renderClock(wallTime)} ${zone}`;
}

/** `wallTime` is shifted by the zone's offset, so that its UTC fields read as the local time. */
function inZone(time: string, timeZone: string | undefined): { wallTime: string; zone: string } {
  const format = offsetFormats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  offsetFormats.set(timeZone, format);
  const ms = Date.parse(time);
  const [, sign = '+', hours = '00', minutes = '00'] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(ms)) ?? [];
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  const zone = offsetMs === 0 ? 'UTC' : `${sign}${hours}${minutes === '00' ? '' : minutes}`;
  return { wallTime: new Date(ms + offsetMs).toISOString(), zone };
}
