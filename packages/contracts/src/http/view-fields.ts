import { FAILURE_POLICIES } from '@hoodcloud/domain/state/rollout-group-status';
import { ROLLOUT_STRATEGIES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { z } from 'zod';

/** How a rollout or a saved plan shows the node types that it is for. */
export const nodeTypeViewFields = {
  node_type: z.string().describe('The type of node, such as `validator`, or `*` if it is for more than one type.'),
  node_types: z
    .array(z.string())
    .optional()
    .describe('With `node_type` `*`, the types in their order. Absent if it is for every type.'),
};

export const strategyField = z
  .enum(ROLLOUT_STRATEGIES)
  .describe(
    'How nodes are batched: `rolling` in successive batches, `canary` with ' +
      'an observed first batch, or `all_at_once` in a single batch.',
  );

export const failurePolicyField = z
  .enum(FAILURE_POLICIES)
  .describe(
    'What happens when a component fails. `partial_ok` ends the group and keeps what was ' +
      'upgraded, `rollback_all` rolls back every component, and `manual` pauses the group.',
  );

export const artifactKindField = z
  .enum(['file', 'image'])
  .describe('Whether the component is released as a file or as a container image.');
