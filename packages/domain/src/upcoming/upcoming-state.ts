/** The states of an upcoming upgrade, in their usual order. */
export const UPCOMING_STATES = [
  'proposed',
  'scheduled',
  'needs_binary',
  'ready',
  'staged',
  'running',
  'done',
  'cancelled',
  'missed',
] as const;
export type UpcomingState = (typeof UPCOMING_STATES)[number];

/** The states that need no more attention. A missed upgrade still does. */
export const CLOSED_STATES = ['done', 'cancelled'] as const satisfies readonly UpcomingState[];

export function isClosed(state: UpcomingState): boolean {
  return state === 'done' || state === 'cancelled';
}

/** Why an upgrade is `cancelled`. */
export const CANCEL_CAUSES = ['withdrawn', 'replaced', 'superseded', 'dismissed'] as const;
export type CancelCause = (typeof CANCEL_CAUSES)[number];

/** A state in prose, where `cancelled` is spelled as it is for rollouts. */
export function upcomingStateText(state: string): string {
  return state === 'cancelled' ? 'canceled' : state.replace('_', ' ');
}
