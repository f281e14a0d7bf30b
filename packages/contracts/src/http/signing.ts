import { SIGNING_STATUSES } from '@hoodcloud/domain/signing/signing';
import { TURN_UNITS } from '@hoodcloud/domain/signing/turns';
import { z } from 'zod';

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
