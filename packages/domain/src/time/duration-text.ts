/** `90 s` as `1 min 30 s`; hours and days likewise, two units at most. */
export function renderDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return two(Math.floor(seconds / 60), 'min', seconds % 60, 's');
  if (seconds < 86_400) return two(Math.floor(seconds / 3600), 'h', Math.floor((seconds % 3600) / 60), 'min');
  return two(Math.floor(seconds / 86_400), 'd', Math.floor((seconds % 86_400) / 3600), 'h');
}

/** How long ago an RFC 3339 time was; `-` for none. */
export function renderAge(time: string | null | undefined, now: Date): string {
  return time ? `${renderDuration(now.getTime() - Date.parse(time))} ago` : '-';
}

/** The clock time of an RFC 3339 time in UTC, `08:14:03`. */
export function renderClock(time: string): string {
  return new Date(time).toISOString().slice(11, 19);
}

function two(large: number, largeUnit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${large} ${largeUnit}` : `${large} ${largeUnit} ${small} ${smallUnit}`;
}

export const DURATION_UNITS_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

const DURATION_PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/g;
export const DURATION_PATTERN = new RegExp(`^(?:${DURATION_PART.source})+$`);

/** Reads `500ms`, `90s`, `1h30m` or `7d` as milliseconds; null for anything else. */
export function parseDuration(text: string): number | null {
  if (!DURATION_PATTERN.test(text)) return null;
  const parts = [...text.matchAll(DURATION_PART)];
  const unitMs = (unit = '') => DURATION_UNITS_MS[unit as keyof typeof DURATION_UNITS_MS];
  return Math.round(parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitMs(unit), 0));
}
