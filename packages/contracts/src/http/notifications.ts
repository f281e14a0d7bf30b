import { z } from 'zod';
import { EVENT_KINDS } from '../common/event-kinds.ts';
import { pageQuerySchema, pageSchema, severitySchema, timestampSchema, uuidSchema } from '../common/fields.ts';

/** A channel as operators see it, without its address or secrets. */
export const notificationChannelSchema = z
  .object({
    name: z.string().describe('The name of the channel.'),
    type: z
      .enum(['webhook', 'slack', 'email', 'discord', 'telegram', 'pagerduty'])
      .describe('How the channel delivers messages.'),
    events: z
      .union([z.literal('all'), z.array(z.enum(EVENT_KINDS))])
      .describe('The event kinds that it sends, or `all`.'),
    chains: z.array(z.string()).nullable().describe('The chains whose events it sends; null for every chain.'),
    min_severity: severitySchema.describe('The lowest severity that it sends.'),
    max_per_minute: z
      .number()
      .int()
      .nullable()
      .describe('The maximum number of messages per minute; null if there is no limit.'),
    source: z
      .enum(['file', 'api'])
      .describe('Whether it comes from the notifications file or was added through the API.'),
    configured: z
      .boolean()
      .describe("False if the channel was removed from the reconciler's configuration, so nothing is sent."),
    failing_since: timestampSchema.nullable().describe('When deliveries began to fail; null if they are succeeding.'),
    last_error: z.string().nullable().describe('The error of the last failed attempt; null if there is none.'),
    next_attempt_at: timestampSchema
      .nullable()
      .describe('When delivery is tried again; null if no retry is scheduled.'),
    last_delivered_at: timestampSchema.nullable().describe('When a message was last delivered; null if none has been.'),
    waiting: z.number().int().describe('The number of events still to be sent, counted among the next 1000 events.'),
    dead_letters: z.number().int().describe('The number of messages that were abandoned after repeated failures.'),
  })
  .meta({ id: 'NotificationChannel' });
export type NotificationChannelView = z.infer<typeof notificationChannelSchema>;
export const notificationChannelListSchema = z.object({
  items: z.array(notificationChannelSchema).describe('The channels, without their addresses or secrets.'),
});

export const DELIVERY_STATUSES = ['due', 'delivered', 'dead'] as const;

/** A message outside a channel's ordered queue: a test, or a dead letter. */
export const notificationDeliverySchema = z
  .object({
    id: uuidSchema.describe('The ID of the delivery.'),
    channel: z.string().describe('The name of the channel that it is sent to.'),
    event_seq: z.number().int().nullable().describe('The `seq` of the event that it reports; null for a test message.'),
    event_kind: z.enum(EVENT_KINDS).nullable().describe('The kind of that event; null for a test message.'),
    rollout_id: uuidSchema.nullable().describe('The rollout of that event; null if there is none.'),
    status: z
      .enum(DELIVERY_STATUSES)
      .describe('`due`: waiting to be sent. `delivered`: accepted by the receiver. `dead`: a dead letter.'),
    attempts: z.number().int().describe('How many times delivery was tried.'),
    last_error: z.string().nullable().describe('The error of the last failed attempt; null if there is none.'),
    ordered_by: z.string().nullable().describe('The actor who requested the test or the resend; null if nobody did.'),
    created_at: timestampSchema.describe('When the delivery was recorded.'),
    ended_at: timestampSchema.nullable().describe('When it was delivered or abandoned; null while it is due.'),
  })
  .meta({ id: 'NotificationDelivery' });
export type NotificationDeliveryView = z.infer<typeof notificationDeliverySchema>;

export const deliveryListQuerySchema = pageQuerySchema.extend({
  channel: z.string().max(50).optional().describe('Return only deliveries of the channel with this name.'),
  status: z.enum(DELIVERY_STATUSES).optional().describe('Return only deliveries with this status.'),
});
export const deliveryPageSchema = pageSchema(notificationDeliverySchema);

export const channelParamsSchema = z.object({
  name: z.string().max(50).describe('The name of the channel.'),
});
export const resendAnswerSchema = z
  .object({ due: z.number().int().describe('The number of dead letters that will be sent again.') })
  .meta({ id: 'ResendAnswer' });
export type ResendAnswer = z.infer<typeof resendAnswerSchema>;
