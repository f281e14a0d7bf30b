import { oneLine, oneLineIn } from '@hoodcloud/domain/text/printable';
import { renderClock } from '@hoodcloud/domain/time/duration-text';

/** A time as the control plane writes it. */
const ISO_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g;
/** The response fields that contain messages. Times in other fields, logs and diffs stay as the API sent them. */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set(['sentence', 'summary', 'message', 'detail', 'warnings']);
/** The other fields that quote a node. */
const QUOTING_FIELDS = /^(?:lines|diff)$|(?:^|_)error$/;

/** Parses an API response. Its messages get local times, and nodes' text becomes printable. */
export function parseResponse<Value>(json: string): Value {
  return JSON.parse(json, (field, value: unknown) => {
    if (MESSAGE_FIELDS.has(field)) return localMessages(value);
    return QUOTING_FIELDS.test(field) ? oneLineIn({ [field]: value })[field] : value;
  });
}

function localMessages(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(localMessages);
  return typeof value === 'string' ? localTimes(oneLine(value)) : value;
}

/** Rewrites the timestamps in a message as local times. */
export function localTimes(text: string): string {
  return text.replace(ISO_TIME, localTime);
}

/** The time in the browser's zone, `2026-12-05 22:00:00 +01`. */
export function localTime(time: string): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return time;
  return `${wallTime(date).slice(0, 10)} ${localClock(time)} ${zoneOf(date)}`;
}

/** The time of day in the browser's zone, `22:00:00`. */
export function localClock(time: string | number): string {
  return renderClock(wallTime(new Date(time)));
}

/** Shifted by the zone's offset, so that its UTC fields read as the local time. */
function wallTime(date: Date): string {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString();
}

function zoneOf(date: Date): string {
  const offset = -date.getTimezoneOffset();
  if (offset === 0) return 'UTC';
  const twoDigits = (value: number) => String(Math.floor(value)).padStart(2, '0');
  const minutes = Math.abs(offset) % 60;
  return `${offset < 0 ? '-' : '+'}${twoDigits(Math.abs(offset) / 60)}${minutes === 0 ? '' : twoDigits(minutes)}`;
}
