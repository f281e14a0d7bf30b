import { z } from 'zod';
import { policyScopeSchema } from './policy-scope.ts';

export const disruptionBudgetSchema = z
  .strictObject({
    scope: policyScopeSchema.default({}).describe('The nodes that the budget covers. Default: all nodes.'),
    per: z
      .string()
      .min(1)
      .max(100)
      .optional()
      .describe('A label, such as `zone`, whose values each get a separate budget. If omitted, the scope shares one.'),
    max_unavailable: z
      .union([
        z.number().int().min(1),
        z.string().regex(/^([1-9]\d?|100)%$/, 'must be a count of at least 1, or 1% to 100%'),
      ])
      .describe(
        'How many nodes may be unavailable at once: a count, or a percentage of the nodes ' +
          'in scope such as `25%`. A percentage rounds down, but never below 1.',
      ),
  })
  .meta({
    id: 'DisruptionBudget',
    description: 'How many nodes of a scope may be unavailable at once, across all rollouts and chains.',
  });
export type DisruptionBudget = z.infer<typeof disruptionBudgetSchema>;
