/** One content line of iCalendar, unfolded (RFC 5545, 3.1). */
export interface ContentLine {
  /** The 1-based number of its first line in the file. */
  readonly number: number;
  /** Upper case. */
  readonly name: string;
  readonly params: ReadonlyMap<string, string>;
  readonly value: string;
}

/** The raw lines of a VEVENT. */
export interface EventLines {
  /** The line number of `BEGIN:VEVENT`. */
  readonly number: number;
  readonly lines: readonly ContentLine[];
}

export interface CalendarLines {
  readonly events: readonly EventLines[];
  /** TZID of each VTIMEZONE. */
  readonly zones: ReadonlySet<string>;
  /** X-WR-TIMEZONE: the zone for times that name none. */
  readonly zone: string | null;
  /** Syntax errors, as `line 7: …`. */
  readonly problems: readonly string[];
}

export const DATE_PROPERTIES = ['DTSTART', 'DTEND', 'RECURRENCE-ID', 'EXDATE', 'RDATE'];

const CONTENT = /^([A-Za-z0-9-]+)((?:;[A-Za-z0-9-]+=(?:"[^"]*"|[^";:,])*(?:,(?:"[^"]*"|[^";:,])*)*)*):(.*)$/s;

/** Parses the lines of a calendar, their nesting and the position of each event. Values are not interpreted. */
export function calendarLines(text: string): CalendarLines {
  const problems: string[] = [];
  const lines = unfold(text).flatMap(({ number, content }): ContentLine[] => {
    const [, name = '', params = '', value = ''] = CONTENT.exec(content) ?? [];
    if (name !== '') return [{ number, name: name.toUpperCase(), params: paramsOf(params), value }];
    problems.push(`line ${number}: "${content.slice(0, 40)}" is not an iCalendar line: expected "NAME:value"`);
    return [];
  });
  if (lines[0]?.name !== 'BEGIN' || lines[0].value.toUpperCase() !== 'VCALENDAR') {
    problems.unshift('line 1: expected BEGIN:VCALENDAR');
  }
  const events: { number: number; lines: ContentLine[] }[] = [];
  const open: ContentLine[] = [];
  for (const line of lines) {
    const within = open.at(-1)?.value.toUpperCase();
    if (line.name === 'BEGIN') {
      open.push(line);
      if (line.value.toUpperCase() === 'VEVENT') events.push({ number: line.number, lines: [] });
    } else if (line.name !== 'END') {
      if (within === 'VEVENT') events.at(-1)?.lines.push(line);
    } else if (within === line.value.toUpperCase()) open.pop();
    else problems.push(`line ${line.number}: END:${line.value} has no matching BEGIN`);
  }
  for (const { number, value } of open)
    problems.push(`line ${number}: BEGIN:${value} has no END: the file is truncated`);
  const saidBy = (name: string) => lines.filter((line) => line.name === name).map(({ value }) => value);
  return { events, zones: new Set(saidBy('TZID')), zone: saidBy('X-WR-TIMEZONE')[0] ?? null, problems };
}

/** The calendar with one line for each property, without stray spaces, and with every date marked as one. */
export function unfoldedText(text: string): string {
  return unfold(text)
    .map(({ content }) => withValueType(content))
    .join('\r\n');
}

/** People and some exporters leave out `VALUE=DATE`, without which the parser expects a time. */
function withValueType(content: string): string {
  const [, name = '', params = '', value = ''] = CONTENT.exec(content) ?? [];
  if (!DATE_PROPERTIES.includes(name.toUpperCase()) || !/^[\d,]+$/.test(value)) return content;
  return `${name}${params.replace(/;VALUE=[^;]*/i, '')};VALUE=DATE:${value}`;
}

function unfold(text: string): { number: number; content: string }[] {
  const whole: { number: number; content: string }[] = [];
  for (const [index, raw] of text
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/)
    .entries()) {
    const last = whole.at(-1);
    if (/^[ \t]/.test(raw) && last !== undefined) last.content += raw.slice(1);
    else if (raw.trim() !== '') whole.push({ number: index + 1, content: raw });
  }
  // Spaces at the end of a line count only where the line is continued.
  return whole.map(({ number, content }) => ({ number, content: content.trimEnd() }));
}

function paramsOf(text: string): Map<string, string> {
  const found = text.matchAll(/;([A-Za-z0-9-]+)=("[^"]*"|[^;:]*)/g);
  return new Map([...found].map(([, name = '', value = '']) => [name.toUpperCase(), value.replace(/^"|"$/g, '')]));
}
