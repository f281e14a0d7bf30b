import { z } from 'zod';
import { auditReasonSchema, nameSchema, shortNameSchema, timestampSchema } from '../common/fields.ts';

const YEAR_SECONDS = 366 * 86_400;
const expiresInSeconds = z.number().int().min(60).max(YEAR_SECONDS);

/** Body of `POST /nodes/{id}/hold`: blocks changes to the node until the hold expires. */
export const holdNodeSchema = z
  .strictObject({
    reason: auditReasonSchema.describe(
      'Why the node must not be changed. Shown with the hold and recorded in the audit log.',
    ),
    expires_in_seconds: expiresInSeconds.describe('How long the hold lasts, in seconds.'),
  })
  .meta({ id: 'HoldNode', examples: [{ reason: 'its disk is being moved', expires_in_seconds: 172_800 }] });
export type HoldNodeRequest = z.infer<typeof holdNodeSchema>;

/** Body of `POST /nodes/{id}/pin`: a component stays at a version. */
export const pinNodeSchema = z
  .strictObject({
    binary_name: nameSchema.optional().describe('The component to pin. May be omitted if the node has only one.'),
    version: shortNameSchema
      .optional()
      .describe('The version to keep. Default: the version that the component is known to run.'),
    reason: auditReasonSchema.describe('Why the version must stay. Shown with the pin and recorded in the audit log.'),
    expires_in_seconds: expiresInSeconds
      .optional()
      .describe('How long the pin lasts, in seconds. If omitted, it lasts until it is released.'),
  })
  .meta({ id: 'PinNode', examples: [{ reason: 'the auditors want the old version until June' }] });
export type PinNodeRequest = z.infer<typeof pinNodeSchema>;

/** A hold or a pin that an operator has set on a node. */
export const nodeHoldSchema = z
  .object({
    kind: z
      .enum(['hold', 'pin'])
      .describe('A `hold` blocks all changes to the node. A `pin` keeps one component at a version.'),
    binary_name: z.string().nullable().describe('The pinned component; null for a hold.'),
    version: z.string().nullable().describe('The pinned version; null for a hold.'),
    actor: z.string().describe('Who set the hold or pin.'),
    reason: z.string().describe('The reason that they gave.'),
    created_at: timestampSchema.describe('When it was set.'),
    expires_at: timestampSchema.nullable().describe('When it expires; null if it lasts until it is released.'),
  })
  .meta({ id: 'NodeHold' });
export type NodeHoldView = z.infer<typeof nodeHoldSchema>;

/** One hold or pin in a line, e.g. `held until 2026-01-02T00:00:00.000Z by key:ann: its disk is being moved`. */
export function holdText({ kind, binary_name, version, actor, reason, expires_at }: NodeHoldView): string {
  const what = kind === 'hold' ? 'held' : `${binary_name} pinned to ${version}`;
  return `${what} ${expires_at === null ? 'until released' : `until ${expires_at}`} by ${actor}: ${reason}`;
}
