import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { z } from 'zod';
import { pageQuerySchema, pageSchema, uuidSchema } from '../common/fields.ts';
import { signingSchema } from './signing.ts';

const count = z.number().int();

export const signingCountsSchema = z.object({
  signing: count.describe('Validators that sign.'),
  not_signing: count.describe('Validators that should sign and do not.'),
  jailed: count.describe('Validators that are jailed.'),
  slashed: count.describe('Validators that were slashed.'),
  inactive: count.describe('Validators outside the active set, without a penalty.'),
  unknown: count.describe('Validators whose agent is offline or cannot read their signatures.'),
  unreported: count.describe('How many of the unknown ones have an agent that reports nothing about signing.'),
});
export type SigningCounts = z.infer<typeof signingCountsSchema>;

const validatorSchema = z
  .object({
    node_id: uuidSchema.describe('The ID of the node.'),
    node_name: z.string().describe('The name that the node was registered with.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    signing: signingSchema.describe('Whether it signs.'),
    rollout_status: z
      .enum(NODE_UPGRADE_STATUSES)
      .nullable()
      .describe('Its status in the rollout `rollout_id`; null if it is not part of that, or none was given.'),
  })
  .meta({ id: 'Validator' });
export type ValidatorView = z.infer<typeof validatorSchema>;

export const validatorListQuerySchema = pageQuerySchema.extend({
  chain_profile_id: z.string().max(100).optional().describe('Return only validators of this chain.'),
  name: z.string().max(100).optional().describe('Return only nodes whose name contains this text, ignoring case.'),
  rollout_id: uuidSchema
    .optional()
    .describe("Return only validators of this rollout's chain. Within a status, those that it has changed come first."),
});
export type ValidatorListQuery = z.infer<typeof validatorListQuerySchema>;

export const validatorPageSchema = pageSchema(validatorSchema).extend({
  counts: signingCountsSchema.describe('All validators that match the filters, on any page.'),
});
export type ValidatorPage = z.infer<typeof validatorPageSchema>;
