import { type EventKind, NOTIFICATION_EVENTS } from '@hoodcloud/contracts/common/event-kinds';
import type { ChannelConfig, SlackConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { calendarNews, isCalendarIncident } from './message/calendar-news.ts';

export interface ChannelFilter extends Pick<SlackConfig, 'events' | 'chains' | 'min_severity'> {
  readonly type?: ChannelConfig['type'];
  /** The severity is the incident's, so that a pager hears of the end of whatever it was told, and of nothing else. */
  readonly follows_incidents?: boolean;
}

/** A pager has no choice of events. */
export function filterOf(config: ChannelConfig): ChannelFilter {
  if (config.type !== 'pagerduty') return config;
  return {
    ...config,
    events: ['incident_opened', 'incident_acknowledged', 'incident_resolved'],
    follows_incidents: true,
  };
}

const WEIGHT = { info: 0, warning: 1, critical: 2 } as const;

/** Whether an event passes a channel's filter. An event without a chain never passes a chain filter. */
export function wants(filter: ChannelFilter, event: EventView): boolean {
  const { type, events, chains, min_severity, follows_incidents } = filter;
  if (events === undefined ? !isUsual(type, event) : events !== 'all' && !events.includes(event.kind)) return false;
  if (chains && (event.chain_profile_id === null || !chains.includes(event.chain_profile_id))) return false;
  // Events of release 0.1.0 do not name the incident's severity.
  if (follows_incidents && event.kind !== 'incident_opened' && !event.data.incident_severity) return true;
  return WEIGHT[follows_incidents || isForPeople(type) ? severityOf(event) : event.severity] >= WEIGHT[min_severity];
}

/** The kinds of which a channel that lists no events receives some or all. */
export function usualKinds(type: ChannelFilter['type']): EventKind[] {
  return [
    ...NOTIFICATION_EVENTS,
    ...(isForPeople(type) ? (['incident_resolved', 'upcoming_upgrade_changed'] as const) : []),
  ];
}

function isForPeople(type: ChannelFilter['type']): boolean {
  return type !== undefined && type !== 'webhook' && type !== 'pagerduty';
}

/** The default filter. The channel types of release 0.1.0 receive nothing more of what happened then. */
function isUsual(type: ChannelFilter['type'], event: EventView): boolean {
  if (!usualKinds(type).includes(event.kind)) return false;
  const critical = severityOf(event) === 'critical';
  switch (event.kind) {
    case 'incident_opened':
      return critical || (isForPeople(type) && isCalendarIncident(event));
    case 'incident_resolved':
      if (event.data.replaced_by !== undefined) return false;
      return isCalendarIncident(event) || (critical && (type === 'discord' || type === 'telegram'));
    case 'upcoming_upgrade_changed':
      return calendarNews(event) !== null;
    default:
      return true;
  }
}

/** The end of an incident matters to those who heard of its beginning. */
function severityOf({ severity, data }: EventView): EventView['severity'] {
  return (data.incident_severity as EventView['severity'] | undefined) ?? severity;
}
