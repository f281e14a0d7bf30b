import { z } from 'zod';
import { uuidSchema } from '../common/fields.ts';
import { policyScopeSchema } from '../policies/policy-scope.ts';

const size = z.number().int().min(1).max(100_000);

/** The schema of the domain's `NamedBatch`. */
const namedBatchSchema = z
  .strictObject({
    selector: policyScopeSchema.describe(
      'The nodes that the batch selects from. Without `count` or `percent`, it takes all of them.',
    ),
    count: size.optional().describe('The maximum number of nodes in the batch. Cannot be combined with `percent`.'),
    percent: z
      .number()
      .gt(0)
      .max(100)
      .optional()
      .describe('The percentage of the matching nodes to take, rounded up. Cannot be combined with `count`.'),
  })
  .meta({ id: 'NamedBatch' });

/** The fields of a rollout that set the order of its nodes (the domain's `BatchOrder`). */
export const batchOrderFields = {
  canary_node_ids: z
    .array(uuidSchema)
    .min(1)
    .max(1000)
    .optional()
    .describe('The nodes to use as canaries. If omitted, `canary_size` nodes are chosen at random.'),
  canary_selector: policyScopeSchema
    .optional()
    .describe('The nodes that canaries are chosen from. If omitted, any node may be chosen.'),
  batches: z
    .array(namedBatchSchema)
    .min(1)
    .max(100)
    .optional()
    .describe('Explicit batches, in order. Nodes that none of them selects come last.'),
  ramp: z
    .strictObject({
      start: size.default(1).describe('The number of nodes in the first batch. Default: 1.'),
      factor: z
        .number()
        .gt(1)
        .max(100)
        .default(2)
        .describe('Each batch is this many times larger than the previous one. Default: 2.'),
      max: size.optional().describe('The largest batch size. If omitted, there is no limit.'),
    })
    .meta({ id: 'Ramp' })
    .optional()
    .describe('Batches that grow in size, instead of a fixed `batch_size`.'),
} as const;

export const batchOrderSchema = z.strictObject(batchOrderFields).meta({ id: 'BatchOrder' });
export type BatchOrderView = z.infer<typeof batchOrderSchema>;
