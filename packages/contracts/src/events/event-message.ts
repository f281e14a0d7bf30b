import { z } from 'zod';
import { type EventView, eventSchema } from '../http/events.ts';

export const EVENT_SCHEMA_VERSION = 1;

/** What NATS subscribers and webhooks get: the event as the API shows it, with the version of its shape. */
export const eventMessageSchema = z
  .object({
    schema_version: z
      .literal(EVENT_SCHEMA_VERSION)
      .describe('The version of this payload. It changes only when a field is changed or removed.'),
    ...eventSchema.shape,
  })
  .meta({ id: 'EventMessage' });
export type EventMessage = z.infer<typeof eventMessageSchema>;

/** The event as it is published. */
export function eventMessage(event: EventView): EventMessage {
  return { schema_version: EVENT_SCHEMA_VERSION, ...event };
}

/**
 * The ID that receivers deduplicate by: `Nats-Msg-Id` and `webhook-id`. It includes the time, because a database
 * restored from a backup reuses sequence numbers.
 */
export function messageIdOf({ seq, occurred_at }: Pick<EventView, 'seq' | 'occurred_at'>): string {
  return `evt_${seq}_${Date.parse(occurred_at)}`;
}
