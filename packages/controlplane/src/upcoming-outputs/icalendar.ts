import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { oneLine, printable } from '@hoodcloud/domain/text/printable';
import { upcomingStateText } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { FeedEntry } from './feed-entries.ts';

/** A property as jCal (RFC 7265) writes it. */
type Property = [name: string, parameters: object, type: string, value: string | number];

const REFRESH = 'PT15M';
const DURATION = 'PT30M';

/** The entries as an iCalendar file (RFC 5545). */
export async function renderICalendar(name: string, entries: readonly FeedEntry[]): Promise<string> {
  // Loaded on first use, to keep it out of every role's startup.
  const { default: ical } = await import('ical.js');
  // The library does not count the space that begins a continued line against the limit of 75 bytes.
  ical.foldLength = 74;
  const properties: Property[] = [
    text('version', '2.0'),
    text('prodid', '-//hoodcloud//rollout//EN'),
    ['x-wr-calname', {}, 'unknown', oneLine(name)],
    ['refresh-interval', {}, 'duration', REFRESH],
    ['x-published-ttl', {}, 'unknown', REFRESH],
  ];
  return ical.stringify(['vcalendar', properties, entries.map((entry) => ['vevent', eventOf(entry), []])]);
}

function eventOf({ upgrade, startsAt, sequence, changedAt }: FeedEntry): Property[] {
  const { id, chain_profile_id: chain, name, state, readiness, link } = upgrade;
  const status = state === 'cancelled' ? 'CANCELLED' : state === 'proposed' ? 'TENTATIVE' : 'CONFIRMED';
  const page: Property[] = link === null ? [] : [['url', {}, 'uri', maskUrlSecrets(new URL(link).href)]];
  return [
    text('uid', id),
    ['sequence', {}, 'integer', sequence],
    time('dtstamp', changedAt),
    time('last-modified', changedAt),
    time('dtstart', startsAt),
    ['duration', {}, 'duration', DURATION],
    text('status', status),
    text('transp', 'TRANSPARENT'),
    // Some applications ignore STATUS, so the summary repeats it.
    text(
      'summary',
      oneLine(`${chain}: upgrade ${name} (${status === 'CONFIRMED' ? readiness : upcomingStateText(state)})`),
    ),
    text('description', descriptionOf(upgrade)),
    ...page,
  ];
}

function descriptionOf(upgrade: UpcomingUpgradeView): string {
  const { id, binary_name, version, height, readiness, title, notes, timed_fork: fork } = upgrade;
  const unready = unreadyNodesText(upgrade);
  const facts = [
    fork
      ? 'A fork by time: a release that knows it must be running before.'
      : `Component: ${binary_name}${version === null ? '' : ` ${version}`}`,
    ...(height === null ? [] : [`Height: ${height}. The time is estimated from the block rate.`]),
    `Readiness: ${readiness}`,
    ...(unready === null ? [] : [`Not ready: ${unready}`]),
    `Details: hoodctl upcoming show ${id}`,
  ];
  const quoted = [title, notes].filter((part) => part !== null).map(printable);
  const lines = [...facts.map(oneLine), ...(quoted.length > 0 ? ['', 'From the announcement:', ...quoted] : [])];
  // Google Calendar renders HTML in a description. A space without width keeps a tag from starting.
  return lines.join('\n').replace(/<(?=\S)/g, '<\u200b');
}

function text(name: string, value: string): Property {
  return [name, {}, 'text', maskUrlSecrets(value)];
}

function time(name: string, value: Date): Property {
  return [name, {}, 'date-time', value.toISOString().replace(/\.\d+Z$/, 'Z')];
}
