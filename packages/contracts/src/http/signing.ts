import { SIGNING_STATUSES } from '@hoodcloud/domain/signing/signing';
import { TURN_UNITS } from '@hoodcloud/domain/signing/turns';
import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { z } from 'zod';
import { pageQuerySchema, pageSchema, uuidSchema } from '../common/fields.ts';

const unit = z
  .enum(TURN_UNITS)
  .describe('What one turn to sign is. A `check` is the time between two readings of a vote counter or an expression.');

export const signingSchema = z
  .object({
    status: z
      .enum(SIGNING_STATUSES)
      .describe('`inactive` is outside the active set without a penalty. `unknown` includes an offline agent.'),
    summary: z.string().describe('The status as a sentence, with its cause if it is unknown.'),
    unit,
    identity: z
      .string()
      .nullable()
      .describe("The validator's address, or a digest of its public keys if it loads several; null if unknown."),
    keys: z.number().int().nullable().describe('How many keys it has loaded; null if unknown.'),
    keys_before: z
      .number()
      .int()
      .optional()
      .describe('How many keys it signed with, if it has lost some within the last 100 turns.'),
    turns: z
      .string()
      .describe(
        'One letter for each of up to 100 turns, oldest first: `S` signed, `P` proposed, `N` voted nil, ' +
          '`F` some of its keys missed, `M` missed, `-` not due, `?` not read.',
      ),
    last_turn: z.number().int().describe('The height or epoch of the last of `turns`.'),
    missable_blocks: z
      .number()
      .int()
      .nullable()
      .describe('How many more blocks it can miss before it is jailed; null if the chain does not say.'),
  })
  .meta({ id: 'Signing' });
export type SigningView = z.infer<typeof signingSchema>;

export const missedTurnsSchema = z
  .object({
    count: z.number().int().describe('How many turns it missed.'),
    unit,
    at_least: z.boolean().describe('Whether it may be more: some turns were not read, or it has not signed again.'),
  })
  .nullable()
  .optional()
  .describe('What the validator missed from the start of the attempt until it signed again; null if not measured.');
export type MissedTurnsView = NonNullable<z.infer<typeof missedTurnsSchema>>;

const count = z.number().int();

export const signingCountsSchema = z.object({
  signing: count.describe('Validators that sign.'),
  not_signing: count.describe('Validators that should sign and do not.'),
  jailed: count.describe('Validators that are jailed.'),
  slashed: count.describe('Validators that were slashed.'),
  inactive: count.describe('Validators outside the active set, without a penalty.'),
  unknown: count.describe('Validators whose agent is offline or cannot read their signatures.'),
  unreported: count.describe('How many of the unknown ones have an agent that reports nothing about signing.'),
  keys_missing: count.optional().describe('How many of the signing ones have lost some keys; absent if none has.'),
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
