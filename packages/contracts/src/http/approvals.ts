import { z } from 'zod';
import { reasonSchema, timestampSchema, uuidSchema } from '../common/fields.ts';

/** What an operator must do before it continues: approve the canaries, decide about a pause, or start it. */
export const APPROVAL_NEEDS = ['approve', 'decide', 'start'] as const;

/** A rollout or a group that is waiting for an operator. */
export const approvalSchema = z
  .object({
    subject_type: z.enum(['rollout', 'rollout_group']).describe('Whether a rollout or a rollout group is waiting.'),
    subject_id: uuidSchema.describe('The ID of the rollout or group that is waiting.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    brings: z.string().describe('What it installs, such as `celestia-node v0.21.0`.'),
    needs: z
      .enum(APPROVAL_NEEDS)
      .describe('What an operator must do: `approve` it, `decide` how to continue after a pause, or `start` it.'),
    reasons: z.array(reasonSchema).describe('Why it is waiting.'),
    since: timestampSchema.describe('When it began to wait.'),
    created_by: z.string().describe('The actor who created it, such as `key:ann`.'),
    two_person_approval: z.boolean().describe('Whether someone other than its creator must approve it.'),
    refusal: z
      .string()
      .nullable()
      .describe('A message that explains why the caller may not act on it; null if the caller may.'),
    etag: z
      .string()
      .describe('Send this as `If-Match` with the control, so that it is rejected if the state has changed.'),
  })
  .meta({ id: 'Approval' });
export type ApprovalView = z.infer<typeof approvalSchema>;

export const approvalListSchema = z.object({
  items: z
    .array(approvalSchema)
    .describe('At most one entry per chain. The longest wait comes first, and those never started come last.'),
});
