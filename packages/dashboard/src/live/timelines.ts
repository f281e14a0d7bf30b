import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';

/** The number of recent events that a timeline shows. */
export const TIMELINE_LENGTH = 200;

/** Appends new events without duplicates, and drops the oldest ones beyond the limit. */
export function withNewEvents(page: EventPage, news: readonly EventView[]): EventPage {
  const last = page.items.at(-1)?.seq ?? 0;
  const newer = news.filter(({ seq }) => seq > last);
  const newest = newer.at(-1);
  if (newest === undefined) return page;
  return { ...page, items: [...page.items, ...newer].slice(-TIMELINE_LENGTH), next_after: newest.seq };
}
