import { EVENT_KINDS, SUBJECT_TYPES } from '@hoodcloud/contracts/common/event-kinds';
import { z } from 'zod';
import {
  pageQuerySchema,
  pageSchema,
  reasonSchema,
  severitySchema,
  timeInputSchema,
  timestampSchema,
  uuidSchema,
} from '../common/fields.ts';

/** One entry in the event history. */
export const eventSchema = z
  .object({
    seq: z
      .number()
      .int()
      .describe("The event's sequence number. It is the cursor of event lists and the `id` of server-sent events."),
    kind: z.enum(EVENT_KINDS).describe('What happened. It determines the fields of `data`.'),
    subject_type: z.enum(SUBJECT_TYPES).describe('The type of resource that the event is about.'),
    subject_id: uuidSchema.describe('The ID of the resource that the event is about.'),
    rollout_id: uuidSchema.nullable().describe('The rollout that the event belongs to; null if there is none.'),
    chain_profile_id: z
      .string()
      .nullable()
      .describe('The chain of the rollout, group or node; null if the event has none.'),
    node_id: uuidSchema.nullable().describe('The node that the event concerns; null if there is none.'),
    node_name: z.string().nullable().describe('The name of that node; null if there is none.'),
    reason: reasonSchema.nullable().describe('Why it happened; null if no reason was recorded.'),
    severity: severitySchema.describe('How much attention the event needs.'),
    actor: z.string().describe('Who caused the event: an API key, a user or a part of the system.'),
    data: z
      .record(z.string(), z.unknown())
      .describe('Details that depend on `kind`. The AsyncAPI document lists their fields.'),
    occurred_at: timestampSchema.describe('When the event happened.'),
  })
  .meta({ id: 'Event' });
export type EventView = z.infer<typeof eventSchema>;

export const eventListQuerySchema = z.object({
  after: z.coerce
    .number()
    .int()
    .min(0)
    .default(0)
    .describe('Return only events whose `seq` is greater than this. Default: 0.'),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(1000)
    .default(200)
    .describe('The maximum number of events to return. Default: 200.'),
  node_id: uuidSchema.optional().describe('Return only events of this node.'),
  newest: z
    .enum(['true', 'false'])
    .default('false')
    .transform((value) => value === 'true')
    .describe(
      'If true, return the last `limit` events instead of the first, still ' +
        'oldest first. Does not apply to streams. Default: `false`.',
    ),
});
export type EventListQuery = z.infer<typeof eventListQuerySchema>;
export const eventPageSchema = z.object({
  items: z.array(eventSchema).describe('The events, oldest first.'),
  next_after: z
    .number()
    .int()
    .describe('Pass this as `after` in the next request. It equals `after` if there are no new events.'),
});
export type EventPage = z.infer<typeof eventPageSchema>;

/** Query of the audit log, which lists the newest events first. */
export const auditQuerySchema = pageQuerySchema.extend({
  by: z
    .enum(['people', 'system', 'all'])
    .default('people')
    .describe(
      'Whose actions to return: those of `people` (by API key, sign-in or signal), those ' +
        'of the `system` (control plane and agents), or `all`. Default: `people`.',
    ),
  actor: z.string().max(200).optional().describe('Return only events whose actor contains this text, ignoring case.'),
  kind: z.enum(EVENT_KINDS).optional().describe('Return only events of this kind.'),
  severity: severitySchema.optional().describe('Return only events of this severity.'),
  chain_profile_id: z.string().max(100).optional().describe('Return only events of this chain.'),
  rollout_id: uuidSchema.optional().describe('Return only events of this rollout.'),
  node_id: uuidSchema.optional().describe('Return only events of this node.'),
  since: timeInputSchema.optional().describe('Return only events at or after this time.'),
  until: timeInputSchema.optional().describe('Return only events before this time.'),
});
export type AuditQuery = z.infer<typeof auditQuerySchema>;
export const auditPageSchema = pageSchema(eventSchema);
