import { z } from 'zod';
import { timeInputSchema } from '../common/fields.ts';
import { policyScopeSchema } from './policy-scope.ts';

export const freezeSchema = z
  .strictObject({
    scope: policyScopeSchema.default({}).describe('The nodes that the freeze covers. Default: all nodes.'),
    from: timeInputSchema.describe('When the freeze starts.'),
    to: timeInputSchema.describe('When the freeze ends. Must be after `from`.'),
    reason: z
      .string()
      .min(1)
      .max(500)
      .describe('Why upgrades are frozen. Shown on every rollout that waits for the freeze.'),
  })
  .refine(({ from, to }) => Date.parse(from) < Date.parse(to), { path: ['to'], error: 'must be after from' })
  .meta({ id: 'Freeze', description: 'A period in which no node of a scope starts upgrading.' });
export type Freeze = z.infer<typeof freezeSchema>;
