import { type EventKind, NOTIFICATION_EVENTS } from '@hoodcloud/contracts/common/event-kinds';
import type { ChannelConfig, WebhookConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { calendarNews, isCalendarIncident } from './message/calendar-news.ts';
import { WEIGHT } from './message/notification-text.ts';

export interface ChannelFilter extends Pick<WebhookConfig, 'events' | 'chains' | 'min_severity' | 'send_resolved'> {
  readonly type: ChannelConfig['type'];
}

type FilteredEvent = Pick<EventView, 'kind' | 'severity' | 'chain_profile_id' | 'data'>;

const PAGE: FilteredEvent = { kind: 'incident_opened', severity: 'critical', chain_profile_id: null, data: {} };

/** Whether an event passes a channel's filter. An event without a chain never passes a chain filter. */
export function wants(filter: ChannelFilter, event: FilteredEvent): boolean {
  const { events, chains, min_severity } = filter;
  const affected = [event.chain_profile_id, event.data.chain_profile_ids].flat();
  if (chains && !chains.some((chain) => affected.includes(chain))) return false;
  if (event.kind === 'incident_resolved' && owesEnd(filter, event)) return true;
  if (events === undefined ? !isUsual(filter, event) : events !== 'all' && !events.includes(event.kind)) return false;
  return WEIGHT[followsIncidents(filter) ? severityOf(event) : event.severity] >= WEIGHT[min_severity];
}

/** The kinds of which a channel that lists no events receives some or all. */
export function usualKinds(filter: ChannelFilter): EventKind[] {
  if (filter.type === 'pagerduty') return ['incident_opened', 'incident_acknowledged', 'incident_resolved'];
  return [
    ...NOTIFICATION_EVENTS,
    ...(followsIncidents(filter) ? (['incident_resolved'] as const) : []),
    ...(isForPeople(filter) ? (['upcoming_upgrade_changed'] as const) : []),
  ];
}

/** Whether people read the channel. The others are read by programs, which need every event by itself. */
export function isForPeople({ type }: ChannelFilter): boolean {
  return type !== 'webhook' && type !== 'pagerduty';
}

/** Whether a channel receives the opening of a critical incident but not its end, and nobody has chosen that. */
export function missesEnds(filter: ChannelFilter): boolean {
  const end = { ...PAGE, kind: 'incident_resolved', severity: 'info' } as const;
  return filter.send_resolved === undefined && pages(filter) && !wants({ ...filter, chains: undefined }, end);
}

/** Whether a channel receives the critical incidents of its chains. */
export function pages(filter: ChannelFilter): boolean {
  return wants({ ...filter, chains: undefined }, PAGE);
}

/** A webhook has to opt in, because a receiver written for an earlier release may take every message for an alarm. */
function followsIncidents({ type, send_resolved = false }: ChannelFilter): boolean {
  return type !== 'webhook' || send_resolved;
}

/** A channel that receives the opening of an incident receives its end, whichever events it lists. */
function owesEnd(filter: ChannelFilter, end: FilteredEvent): boolean {
  // The next reminder is of the same chain and no less severe, so people have just read it, and will read of its end.
  if (isForPeople(filter) && isCalendarIncident(end) && end.data.replaced_by !== undefined) return false;
  return followsIncidents(filter) && wants(filter, { ...end, kind: 'incident_opened', severity: severityOf(end) });
}

/** The default filter, without the ends of incidents. */
function isUsual(filter: ChannelFilter, event: FilteredEvent): boolean {
  if (event.kind === 'incident_resolved' || !usualKinds(filter).includes(event.kind)) return false;
  if (event.kind === 'upcoming_upgrade_changed') return calendarNews(event) !== null;
  if (event.kind !== 'incident_opened' || filter.type === 'pagerduty') return true;
  return isForPeople(filter) ? event.severity !== 'info' || isCalendarIncident(event) : event.severity === 'critical';
}

/** A change to an incident weighs as much as the incident. Release 0.1.0 did not record that, so assume the worst. */
function severityOf({ kind, severity, data }: FilteredEvent): EventView['severity'] {
  if (kind !== 'incident_acknowledged' && kind !== 'incident_resolved') return severity;
  return (data.incident_severity as EventView['severity'] | undefined) ?? 'critical';
}
