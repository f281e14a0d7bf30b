import { describe, expect, test } from 'vitest';
import { CliError } from '../core/cli-error.ts';
import { readCalendar } from './read-calendar.ts';

const QUERY = {
  timeZone: null,
  after: Date.parse('2026-01-01T00:00:00Z'),
  before: Date.parse('2027-01-01T00:00:00Z'),
  matching: null,
};
const calendar = (...lines: string[]) => ['BEGIN:VCALENDAR', 'VERSION:2.0', ...lines, 'END:VCALENDAR', ''].join('\r\n');
const event = (...lines: string[]) => calendar('BEGIN:VEVENT', 'UID:one', ...lines, 'END:VEVENT');

function read(text: string, query: Partial<typeof QUERY> | { timeZone: string } | { matching: string } = {}): string[] {
  return readCalendar({ name: 'a.ics', text }, { ...QUERY, ...query }).map(({ key, from, to }) =>
    [key, new Date(from).toISOString().slice(5, 16), new Date(to).toISOString().slice(5, 16)].join(' ').trim(),
  );
}

function problems(text: string): readonly string[] {
  try {
    read(text);
  } catch (error) {
    if (error instanceof CliError) return error.details;
    throw error;
  }
  throw new Error('it was read');
}

/** Outlook's zone of Berlin, by a name that IANA does not have. */
const OUTLOOK_ZONE = [
  'BEGIN:VTIMEZONE',
  'TZID:W. Europe Standard Time',
  'BEGIN:STANDARD',
  'DTSTART:16010101T030000',
  'TZOFFSETFROM:+0200',
  'TZOFFSETTO:+0100',
  'RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10',
  'END:STANDARD',
  'BEGIN:DAYLIGHT',
  'DTSTART:16010101T020000',
  'TZOFFSETFROM:+0100',
  'TZOFFSETTO:+0200',
  'RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3',
  'END:DAYLIGHT',
  'END:VTIMEZONE',
];

describe('the occurrences of calendar events', () => {
  test('reads UTC times, IANA zones without VTIMEZONE, and durations', () => {
    expect(read(event('DTSTART:20260601T080000Z', 'DTEND:20260601T100000Z'))).toEqual(['06-01T08:00 06-01T10:00']);
    const berlin = event('DTSTART;TZID=Europe/Berlin:20260601T080000', 'DURATION:PT2H');
    expect(read(berlin)).toEqual(['06-01T06:00 06-01T08:00']);
  });

  test('uses the VTIMEZONE of a non-IANA zone, across a daylight saving change', () => {
    const times = [
      'DTSTART;TZID=W. Europe Standard Time:20260327T080000',
      'DTEND;TZID=W. Europe Standard Time:20260327T090000',
    ];
    const text = calendar(
      ...OUTLOOK_ZONE,
      'BEGIN:VEVENT',
      'UID:one',
      ...times,
      'RRULE:FREQ=DAILY;COUNT=4',
      'END:VEVENT',
    );
    expect(read(text).map((line) => line.split(' ')[1])).toEqual([
      '03-27T07:00',
      '03-28T07:00',
      '03-29T06:00',
      '03-30T06:00',
    ]);
  });

  test('reads all-day events and floating times in the zone of the calendar or the given one', () => {
    const days = ['DTSTART;VALUE=DATE:20261224', 'DTEND;VALUE=DATE:20261227'];
    expect(read(event(...days).replace('VERSION:2.0', 'X-WR-TIMEZONE:Europe/Berlin'))).toEqual([
      '12-23T23:00 12-26T23:00',
    ]);
    expect(read(event(...days), { timeZone: 'Asia/Tokyo' })).toEqual(['12-23T15:00 12-26T15:00']);
    expect(read(event('DTSTART;VALUE=DATE:20261224'), { timeZone: 'UTC' })).toEqual(['12-24T00:00 12-25T00:00']);
    expect(read(event('DTSTART:20261224T080000', 'DURATION:PT1H'), { timeZone: 'Asia/Tokyo' })).toEqual([
      '12-23T23:00 12-24T00:00',
    ]);
  });

  test('expands a rule in its zone up to the limit, honouring excluded, moved and cancelled occurrences', () => {
    const text = calendar(
      'BEGIN:VEVENT',
      'UID:weekly',
      'SUMMARY:payout',
      'DTSTART;TZID=Europe/Berlin:20261005T090000',
      'DURATION:PT1H',
      'RRULE:FREQ=WEEKLY',
      'EXDATE:20261012T070000Z',
      'END:VEVENT',
      'BEGIN:VEVENT',
      'UID:weekly',
      'RECURRENCE-ID;TZID=Europe/Berlin:20261019T090000',
      'SUMMARY:payout',
      'DTSTART;TZID=Europe/Berlin:20261020T090000',
      'DURATION:PT2H',
      'END:VEVENT',
      'BEGIN:VEVENT',
      'UID:weekly',
      'RECURRENCE-ID;TZID=Europe/Berlin:20261026T090000',
      'STATUS:CANCELLED',
      'DTSTART;TZID=Europe/Berlin:20261026T090000',
      'DURATION:PT1H',
      'END:VEVENT',
    );
    expect(read(text, { before: Date.parse('2026-11-10T00:00:00Z') })).toEqual([
      '20261005t090000 10-05T07:00 10-05T08:00',
      '20261019t090000 10-20T07:00 10-20T09:00',
      '20261102t090000 11-02T08:00 11-02T09:00',
      '20261109t090000 11-09T08:00 11-09T09:00',
    ]);
  });

  test('omits events that are cancelled, past or do not match', () => {
    const times = ['DTSTART:20260601T080000Z', 'DTEND:20260601T100000Z'];
    expect(read(event(...times, 'STATUS:CANCELLED'))).toEqual([]);
    expect(read(event('DTSTART:20250601T080000Z', 'DTEND:20250601T100000Z'))).toEqual([]);
    const party = event(...times, 'SUMMARY:Summer party', 'CATEGORIES:fun,Freeze');
    expect(read(party, { matching: 'freeze' })).toHaveLength(1);
    expect(read(party, { matching: 'payout' })).toEqual([]);
  });

  test('keeps the later duplicate, and reads several calendars, folded lines and quotes', () => {
    const of = (start: string, ...more: string[]) => [
      'BEGIN:VEVENT',
      'UID:one',
      `DTSTART:${start}`,
      'DURATION:PT1H',
      ...more,
      'END:VEVENT',
    ];
    expect(read(calendar(...of('20260602T080000Z', 'SEQUENCE:2'), ...of('20260601T080000Z')))).toEqual([
      '06-02T08:00 06-02T09:00',
    ]);
    const two = calendar(...of('20260601T080000Z')) + calendar(...of('20260603T080000Z')).replace('UID:one', 'UID:two');
    expect(read(two)).toHaveLength(2);
    expect(
      read(event('SUMMARY;X-A="a:b;c":long', '  text', 'DTSTART:20260601T08', ' 0000Z', 'DURATION:PT1H')),
    ).toHaveLength(1);
  });
});

test.each([
  [
    'no calendar',
    'hello',
    ['line 1: expected BEGIN:VCALENDAR', 'line 1: "hello" is not an iCalendar line: expected "NAME:value"'],
  ],
  [
    'a file that is cut off',
    'BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:a',
    [
      'line 1: BEGIN:VCALENDAR has no END: the file is truncated',
      'line 2: BEGIN:VEVENT has no END: the file is truncated',
      'line 2: the event has no DTSTART',
    ],
  ],
  [
    'an invalid date',
    event('DTSTART:20260231T080000Z', 'DURATION:PT1H'),
    ['line 5: DTSTART "20260231T080000Z" is not a valid date or time'],
  ],
  [
    'no UID, no end',
    calendar('BEGIN:VEVENT', 'DTSTART:20260601T080000Z', 'END:VEVENT'),
    [
      'line 3: the event has no UID, which later imports need to identify it',
      'line 3: the event has no end (DTEND or DURATION)',
    ],
  ],
  [
    'an unknown zone',
    event('DTSTART;TZID=Mars/Olympus:20260601T080000', 'DURATION:PT1H'),
    ['line 5: time zone "Mars/Olympus" is not known, and the calendar has no VTIMEZONE for it'],
  ],
  [
    'a date without a zone',
    event('DTSTART;VALUE=DATE:20260601'),
    ['line 5: DTSTART has no time zone, and neither does the calendar: pass --time-zone'],
  ],
  [
    'a rule by the second',
    event('DTSTART:20260601T080000Z', 'DURATION:PT1H', 'RRULE:FREQ=SECONDLY'),
    ['line 7: a rule must repeat by day, week, month or year: "FREQ=SECONDLY"'],
  ],
  [
    'an invalid duration',
    event('DTSTART:20260601T080000Z', 'DURATION:1 hour'),
    ['line 6: "1 hour" is not a valid duration'],
  ],
])('%s is refused by line', (_name, text, expected) => {
  expect(problems(text)).toEqual(expected);
});

test('a rule with an invalid part is rejected with its line number', () => {
  const text = event('DTSTART:20260601T080000Z', 'DURATION:PT1H', 'RRULE:FREQ=DAILY;BYMONTH=40');
  expect(problems(text)[0]).toMatch(/^line 7: "FREQ=DAILY;BYMONTH=40" is not a valid rule: /);
});

describe('repeating events', () => {
  const nine = ['DTSTART:20260203T090000Z', 'DTEND:20260203T170000Z'];

  test.each(['DAILY', 'WEEKLY', 'HOURLY'])('a %s rule for 30 February is refused', (frequency) => {
    const rule = `RRULE:FREQ=${frequency};BYMONTH=2;BYMONTHDAY=30`;
    expect(problems(event(...nine, rule))).toEqual([expect.stringMatching(/gives no date|BYMONTHDAY/)]);
  });

  test('a rule whose first date is after the period gives nothing', () => {
    expect(read(event(...nine, 'RRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=29'))).toEqual([]);
  });

  test('listed dates are added to the start', () => {
    expect(read(event(...nine, 'RDATE:20260301T090000Z,20260203T090000Z'))).toEqual([
      '20260203t090000z 02-03T09:00 02-03T17:00',
      '20260301t090000z 03-01T09:00 03-01T17:00',
    ]);
  });

  const weekly = ['DTSTART;VALUE=DATE:20261221', 'DTEND;VALUE=DATE:20261222', 'RRULE:FREQ=WEEKLY;COUNT=3'];
  const moved = (id) =>
    calendar(
      'X-WR-TIMEZONE:UTC',
      ...OUTLOOK_ZONE,
      ...['BEGIN:VEVENT', 'UID:one', ...weekly, 'END:VEVENT'],
      ...['BEGIN:VEVENT', 'UID:one', id, 'DTSTART;VALUE=DATE:20261230', 'DTEND;VALUE=DATE:20261231', 'END:VEVENT'],
    );

  test('a whole day that Outlook moved is on its new day', () => {
    expect(read(moved('RECURRENCE-ID;TZID=W. Europe Standard Time:20261228T000000'))).toEqual([
      '20261221 12-21T00:00 12-22T00:00',
      '20261228 12-30T00:00 12-31T00:00',
    ]);
  });

  test('an occurrence that was moved into the period from a later date is included', () => {
    expect(read(moved('RECURRENCE-ID;VALUE=DATE:20270104'))).toContain('20270104 12-30T00:00 12-31T00:00');
  });
});

test('reads a calendar with spaces at the ends of lines, and keeps the space before a fold', () => {
  const text = event('DTSTART:20260301T100000Z ', 'DURATION:PT1H\t', 'SUMMARY:pay ', ' day').replaceAll('R\r', 'R  \r');
  expect(read(`${text}  \r\n`, { matching: 'pay day' })).toEqual(['03-01T10:00 03-01T11:00']);
});

test('keeps the local time on each day around a change of the clocks', () => {
  const text = event('DTSTART;TZID=Europe/Berlin:20260301T100000', 'DURATION:PT1H', 'RRULE:FREQ=DAILY;COUNT=60');
  const hours = read(text).map((line) => line.split(' ')[1]?.slice(6));
  expect(hours).toEqual([...Array(28).fill('09:00'), ...Array(32).fill('08:00')]);
});

test('refuses rules that are within the limit one by one, but not together', () => {
  const daily = (uid: number) => [
    'BEGIN:VEVENT',
    `UID:${uid}`,
    'DTSTART:19800101T100000Z',
    'DURATION:PT1H',
    'RRULE:FREQ=DAILY',
    'END:VEVENT',
  ];
  expect(problems(calendar(...[1, 2, 3, 4].flatMap(daily)))).toEqual([expect.stringContaining('50000 times together')]);
});

test.each([
  ['DTSTART;VALUE=DATE:20260301', 'DTEND;VALUE=DATE:20260301'],
  ['DTSTART;VALUE=DATE:20260301', 'DURATION:P0D'],
  ['DTSTART:20260301', 'DTEND:20260302'],
])('reads %s with %s as that whole day', (...lines) => {
  expect(read(event(...lines), { timeZone: 'UTC' })).toEqual(['03-01T00:00 03-02T00:00']);
  const weekly = event(...lines, 'RRULE:FREQ=WEEKLY;COUNT=2', 'EXDATE:20260301');
  expect(read(weekly, { timeZone: 'UTC' })).toEqual(['20260308 03-08T00:00 03-09T00:00']);
});

test.each([
  ['DTEND:20260102T100000Z', 'line 6: the event ends before it starts'],
  ['DURATION:PD', 'line 6: "PD" is not a valid duration'],
])('names the line of %s', (end, problem) => {
  expect(problems(event('DTSTART:20261224T100000Z', end))).toEqual([problem]);
});
