import { z } from 'zod';

const names = z.array(z.string().min(1).max(100)).min(1).max(1000);

/** Which nodes a policy is for (`PolicyScope` of domain/policy-scope.ts); `{}` is the whole fleet. */
export const policyScopeSchema = z
  .strictObject({
    chains: names
      .optional()
      .describe('Matches nodes whose `chain_profile_id` is in this list. If omitted, every chain matches.'),
    node_types: names.optional().describe('Matches nodes whose type is in this list. If omitted, every type matches.'),
    labels: z
      .record(z.string().min(1).max(100), z.union([z.string().max(200), names]))
      .optional()
      .describe(
        'Matches nodes that have all of these labels, each with the given value ' +
          'or one of the listed values. If omitted, labels are ignored.',
      ),
  })
  .meta({ id: 'PolicyScope' });
