import { REASONS, type ReasonCode, type ReasonSeverity } from '@hoodcloud/domain/reasons/reasons';
import { z } from 'zod';

/** RFC 3339 in UTC. */
export const timestampSchema = z.iso.datetime();

/** Accepts either case (RFC 9562) and lowercases like Postgres, because IDs are compared as text and name workflows. */
export const uuidSchema = z.uuid().toLowerCase();

const severities = ['info', 'warning', 'critical'] as const satisfies readonly ReasonSeverity[];
export const severitySchema = z.enum(severities);

/** The reason for a state: a code for programs and a message for people. */
export const reasonSchema = z
  .object({
    code: z
      .enum(Object.keys(REASONS) as [ReasonCode, ...ReasonCode[]])
      .describe('A stable code for programs to match on.'),
    sentence: z.string().describe('The reason as a message for people. Its wording may change between releases.'),
    severity: severitySchema.describe('How much attention the reason needs.'),
    params: z
      .record(z.string(), z.union([z.string(), z.number()]))
      .describe('The values that the message was built from, by name.'),
  })
  .meta({ id: 'Reason' });
export type ReasonView = z.infer<typeof reasonSchema>;

/** Query of every list: pagination uses an opaque cursor. */
export const pageQuerySchema = z.object({
  cursor: z
    .string()
    .max(200)
    .optional()
    .describe('The `next_cursor` of the previous page. Omit it for the first page.'),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(500)
    .default(100)
    .describe('The maximum number of items to return. Default: 100.'),
});
export type PageQuery = z.infer<typeof pageQuerySchema>;

/** One page of a list. */
export function pageSchema<Item extends z.ZodType>(item: Item) {
  return z.object({
    items: z.array(item).describe('The results on this page.'),
    next_cursor: z.string().nullable().describe('Pass this as `cursor` to get the next page; null on the last page.'),
  });
}
export interface Page<Item> {
  items: Item[];
  next_cursor: string | null;
}

export const dryRunQuerySchema = z.object({
  dry_run: z
    .enum(['true', 'false'])
    .default('false')
    .transform((value) => value === 'true')
    .describe('If true, the request is fully validated but nothing is changed. Default: `false`.'),
});

const UUID = '[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[1-8][0-9a-fA-F]{3}-[89abAB][0-9a-fA-F]{3}-[0-9a-fA-F]{12}';
/** A query parameter with up to 100 comma-separated IDs. */
export const idListSchema = z
  .string()
  .regex(new RegExp(`^${UUID}(,${UUID}){0,99}$`), 'must be at most 100 comma-separated IDs')
  .transform((text) => text.toLowerCase().split(','));

/** The reason that a caller gives for a request. It is recorded in the audit log with the actor. */
export const auditReasonSchema = z.string().trim().min(1).max(1000);

export const idParamsSchema = z.object({ id: uuidSchema.describe('The UUID of the resource that the path names.') });

/** A time in a request or file: RFC 3339 with any offset. It is converted to UTC. */
export const timeInputSchema = z.iso
  .datetime({ offset: true, abort: true, error: 'must be a time such as 2026-12-05T22:00:00+01:00' })
  .overwrite((text) => (text.endsWith('Z') ? text : new Date(text).toISOString()))
  .refine((text) => /^\d/.test(text), 'must be within the years 0 to 9999 in UTC');

export const optionalReason = auditReasonSchema
  .optional()
  .describe('Why you are making this request. Optional; recorded in the audit log.');

/** The name of a chain, component or manifest in a request. */
export const nameSchema = z.string().min(1).max(100);
/** A version or a node type in a request. */
export const shortNameSchema = z.string().min(1).max(50);
