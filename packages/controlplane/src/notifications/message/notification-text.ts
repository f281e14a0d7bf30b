import type { EventData } from '@hoodcloud/contracts/events/event-data';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { oneLine, oneLineIn } from '@hoodcloud/domain/text/printable';
import { calendarNews, isCalendarIncident } from './calendar-news.ts';
import type { NotificationMessage } from './notification-message.ts';

/** A summary lists this many events and counts the rest. */
const SUMMARY_LINES = 20;
export const WEIGHT = { info: 0, warning: 1, critical: 2 } as const;
const MARKS = { info: 'ℹ️', warning: '⚠️', critical: '🚨' } as const;

export interface NotificationText {
  /** One line. */
  readonly subject: string;
  /** Plain text for people. */
  readonly body: string;
}

/** Formats a message for people. */
export function notificationText(given: NotificationMessage): NotificationText {
  // Reasons, versions and names come from people and hosts, and must not pass for lines of the message.
  const message = oneLineIn(given);
  switch (message.kind) {
    case 'event':
      return eventText(message.event, message.incidentResolved);
    case 'summary':
      return summaryText(message.events);
    case 'test':
      return {
        subject: 'hoodcloud: test message',
        body: `This is a test, requested by ${message.orderedBy} at ${readableTime(message.orderedAt)}. Notifications for this channel arrive here.`,
      };
  }
}

/** An emoji and a space to put before the subject of a single event. */
export function severityMark(message: NotificationMessage): string {
  return message.kind === 'event' ? `${MARKS[message.event.severity]} ` : '';
}

/** One line that says where an incident is and what happened, for a pager that shows nothing else. */
export function incidentHeadline({ chain_profile_id, node_name, data }: EventView): string {
  const namesChain = String(data.summary).startsWith(`${chain_profile_id}: `);
  return oneLine([!namesChain && chain_profile_id, node_name, data.summary].filter((part) => part).join(': '));
}

function eventText(event: EventView, incidentResolved = false): NotificationText {
  const summary = typeof event.data.summary === 'string' ? event.data.summary : '';
  const sentence = event.reason?.sentence ?? '';
  const facts = [
    incidentResolved && event.kind !== 'incident_resolved' ? 'This incident has been closed since.' : undefined,
    ...(event.kind === 'upcoming_upgrade_changed' ? upgradeFacts(event) : []),
    ...(event.kind === 'incident_resolved'
      ? [resolution(event), summary && `It was: ${summary}`]
      : [summary.includes(sentence) ? undefined : sentence, summary]),
    event.rollout_id ? `Details: hoodctl rollout status ${event.rollout_id}` : undefined,
    event.subject_type === 'incident' ? `Incident: hoodctl incident show ${event.subject_id}` : undefined,
    `${readableTime(event.occurred_at)}, by ${event.actor}`,
  ];
  return { subject: `hoodcloud: ${headline(event)}`, body: facts.filter((fact) => fact).join('\n') };
}

function resolution({ data }: EventView): string {
  const why = data.why ?? data.reason;
  const end = data.replaced_by === undefined ? 'Resolved' : `Replaced by incident ${data.replaced_by}`;
  return typeof why === 'string' ? `${end}: ${why}` : `${end}.`;
}

/** Names and titles stay out of the subject, which channels format. */
function upgradeFacts({ data }: EventView): string[] {
  const upgrade = data as EventData['upcoming_upgrade_changed'];
  const { upcoming_id, name, binary_name, height, expected_at, readiness, title } = upgrade;
  const at = height === null ? '' : ` at height ${height}`;
  const expected = expected_at === null || upgrade.to === 'cancelled' ? '' : `, expected ${readableTime(expected_at)}`;
  return [
    `Upgrade ${name} of ${binary_name}${at}${expected}: ${readiness}.`,
    title ? `Title: ${title}` : '',
    `Details: hoodctl upcoming show ${upcoming_id}`,
  ];
}

function summaryText(events: readonly EventView[]): NotificationText {
  const worst = events.toSorted((a, b) => WEIGHT[b.severity] - WEIGHT[a.severity] || a.seq - b.seq);
  const lines = worst.slice(0, SUMMARY_LINES).map((event) => {
    const detail = detailOf(event);
    const why = detail ? `: ${detail}` : '';
    return `- ${event.severity === 'info' ? '' : `[${event.severity}] `}${headline(event)}${why}`;
  });
  const more = events.length - lines.length;
  return {
    subject: `hoodcloud: ${events.length} events at once`,
    body: [
      'These events were combined to stay within the rate limit of this channel:',
      countsOf(events),
      ...lines,
      ...(more > 0 ? [`… and ${more} more; use hoodctl to list them all.`] : []),
    ].join('\n'),
  };
}

function detailOf(event: EventView): string | undefined {
  if (event.kind === 'incident_resolved' && event.data.summary) return `It was: ${event.data.summary}`;
  return event.kind === 'upcoming_upgrade_changed' ? upgradeFacts(event)[0] : event.reason?.sentence;
}

/** "3 rollout started, 1 incident opened" */
function countsOf(events: readonly EventView[]): string {
  const counts = new Map<string, number>();
  for (const { kind } of events) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return [...counts].map(([kind, count]) => `${count} ${words(kind)}`).join(', ');
}

/** "testchain: rollout 1b2c3d4e paused" */
function headline(event: EventView): string {
  const chain = event.chain_profile_id ? `${event.chain_profile_id}: ` : '';
  const about = event.node_name ?? (event.rollout_id ? `rollout ${event.rollout_id.slice(0, 8)}` : '');
  const { not_upgraded: left, failed } = event.reason?.params ?? {};
  const failures = event.kind === 'rollout_completed' && failed ? `, ${failed} failed` : '';
  const what = happening(event) + failures + (left === undefined ? '' : `, ${left} skipped and not upgraded`);
  return about === '' ? `${chain}${what}` : `${chain}${what} (${about})`;
}

function happening(event: EventView): string {
  const { kind, data } = event;
  if (kind === 'upcoming_upgrade_changed') return `upgrade ${calendarNews(event) ?? words(String(data.to))}`;
  if (kind === 'incident_resolved' && data.replaced_by !== undefined) return 'incident replaced';
  return kind === 'incident_opened' && isCalendarIncident(event) ? words(String(data.category)) : words(kind);
}

/** "2026-03-01 14:05:09 UTC". The time zone of the reader is unknown. */
function readableTime(timestamp: string): string {
  return timestamp.replace(/T(\d\d:\d\d:\d\d)(\.\d+)?Z$/, ' $1 UTC');
}

function words(kind: string): string {
  return kind.replaceAll('_', ' ');
}
