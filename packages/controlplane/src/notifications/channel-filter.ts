import { NOTIFICATION_EVENTS } from '@hoodcloud/contracts/common/event-kinds';
import type { ChannelConfig } from '@hoodcloud/contracts/files/notification-channels';
import type { EventView } from '@hoodcloud/contracts/http/events';

export type ChannelFilter = Pick<ChannelConfig, 'events' | 'chains' | 'min_severity'>;

const WEIGHT = { info: 0, warning: 1, critical: 2 } as const;

/** Whether an event passes a channel's filter. An event without a chain never passes a chain filter. */
export function wants({ events, chains, min_severity }: ChannelFilter, event: EventView): boolean {
  if (events === undefined ? !isUsual(event) : events !== 'all' && !events.includes(event.kind)) return false;
  if (chains && (event.chain_profile_id === null || !chains.includes(event.chain_profile_id))) return false;
  return WEIGHT[event.severity] >= WEIGHT[min_severity];
}

/** The default filter, for a channel that lists no events. */
function isUsual({ kind, severity }: EventView): boolean {
  const usual: readonly string[] = NOTIFICATION_EVENTS;
  return usual.includes(kind) && (kind !== 'incident_opened' || severity === 'critical');
}
