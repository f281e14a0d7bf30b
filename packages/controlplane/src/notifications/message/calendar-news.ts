import type { EventData } from '@hoodcloud/contracts/events/event-data';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { CALENDAR_INCIDENTS } from '@hoodcloud/contracts/http/incidents';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';

/** What a change in the calendar means to people, such as `announced`; null for routine progress. */
export function calendarNews({ data }: Pick<EventView, 'data'>): string | null {
  const { from, to, cancel_cause } = data as EventData['upcoming_upgrade_changed'];
  if (from === to) return null;
  // The first poll of a source also finds upgrades that are long past.
  if (from === null && (isClosed(to) || to === 'missed')) return null;
  if (to === 'cancelled') return cancel_cause === 'superseded' || cancel_cause === 'dismissed' ? null : 'canceled';
  if (to === 'missed' || (to === 'proposed' && from === null)) return to;
  if (from === null) return 'announced';
  return from === 'proposed' ? 'scheduled' : null;
}

/** Whether the event is about a reminder or a failing source. */
export function isCalendarIncident({ data }: Pick<EventView, 'data'>): boolean {
  return CALENDAR_INCIDENTS.some((category) => category === data.category);
}
