import type { PagerDutyConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { EventView } from '@hoodcloud/contracts/http/events';
import type { NotificationChannel, NotificationMessage } from '../message/notification-message.ts';
import { incidentHeadline, notificationText } from '../message/notification-text.ts';
import { guardedPost } from './guarded-post.ts';
import { shortened } from './shortened.ts';

const MAX_SUMMARY = 1024;
/** Far below the 512 kB that PagerDuty allows a whole event. */
const MAX_DETAILS = 20_000;

/** PagerDuty's Events API v2. Each incident is one alert, which is acknowledged and resolved along with it. */
export function pagerDutyChannel(config: PagerDutyConfig, routingKey: string): NotificationChannel {
  return {
    send: (message) => guardedPost(config, JSON.stringify({ routing_key: routingKey, ...alertOf(message) }), {}),
  };
}

function alertOf(message: NotificationMessage): object {
  if (message.kind === 'summary') throw new Error('PagerDuty receives single events, not summaries');
  const { subject, body } = notificationText(message);
  const details = { custom_details: { details: shortened(body, MAX_DETAILS) } };
  if (message.kind === 'test') {
    const payload = { summary: subject, severity: 'info', source: 'hoodcloud', ...details };
    return { event_action: 'trigger', dedup_key: `hoodcloud-${message.id}`, payload };
  }
  const { event, incidentResolved } = message;
  const dedup_key = `hoodcloud-${event.subject_id}`;
  // A dead letter that is retried after the resolution was delivered would open an alert that nothing closes.
  if (event.kind === 'incident_resolved' || incidentResolved) return { event_action: 'resolve', dedup_key };
  if (event.kind === 'incident_acknowledged') return { event_action: 'acknowledge', dedup_key };
  return { event_action: 'trigger', dedup_key, payload: { ...payloadOf(event), ...details } };
}

function payloadOf(event: EventView): object {
  return {
    summary: shortened(incidentHeadline(event), MAX_SUMMARY).replace('\n', ' '),
    severity: event.severity,
    source: event.node_name ?? 'hoodcloud',
    timestamp: event.occurred_at,
    group: event.chain_profile_id ?? undefined,
    class: event.data.category,
  };
}
