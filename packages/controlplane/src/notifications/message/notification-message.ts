import type { EventView } from '@hoodcloud/contracts/http/events';

/** A message for a channel. `id` is the same on every attempt, so that receivers can deduplicate. */
export type NotificationMessage =
  /** `incidentResolved`: a dead letter is retried, and the incident that it is about has been resolved since. */
  | { readonly kind: 'event'; readonly id: string; readonly event: EventView; readonly incidentResolved?: boolean }
  /** Several events, in order, combined to stay within the rate limit of a channel that people read. */
  | { readonly kind: 'summary'; readonly id: string; readonly events: readonly EventView[] }
  | { readonly kind: 'test'; readonly id: string; readonly orderedBy: string; readonly orderedAt: string };

/** A configured channel with its secrets loaded. */
export interface NotificationChannel {
  /** @throws DeliveryError when the receiver did not accept the message */
  send(message: NotificationMessage): Promise<void>;
}

/** A message was not delivered. Operators see the text, so it must not contain secrets or secret URLs. */
export class DeliveryError extends Error {
  readonly code = 'notification_not_delivered';
  /** The receiver rejected this particular message, so a retry would not help. */
  readonly permanent: boolean;
  /** The retry delay that the receiver requested. */
  readonly retryAfterMs: number | null;

  constructor(
    message: string,
    { permanent = false, retryAfterMs = null as number | null, cause = undefined as unknown } = {},
  ) {
    super(message, { cause });
    this.name = 'DeliveryError';
    this.permanent = permanent;
    this.retryAfterMs = retryAfterMs;
  }
}
