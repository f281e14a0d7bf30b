import { NOTIFICATION_EVENTS } from '@hoodcloud/contracts/common/event-kinds';
import type { ChannelConfig, SlackConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { EventView } from '@hoodcloud/contracts/http/events';

export interface ChannelFilter extends Pick<SlackConfig, 'events' | 'chains' | 'min_severity'> {
  /** The severity applies only to opening an incident. A pager must hear of the end of whatever it was told. */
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
  const { events, chains, min_severity, follows_incidents } = filter;
  if (events === undefined ? !isUsual(event) : events !== 'all' && !events.includes(event.kind)) return false;
  if (chains && (event.chain_profile_id === null || !chains.includes(event.chain_profile_id))) return false;
  if (follows_incidents && event.kind !== 'incident_opened') return true;
  return WEIGHT[event.severity] >= WEIGHT[min_severity];
}

/** The default filter, for a channel that lists no events. */
function isUsual({ kind, severity }: EventView): boolean {
  const usual: readonly string[] = NOTIFICATION_EVENTS;
  return usual.includes(kind) && (kind !== 'incident_opened' || severity === 'critical');
}
