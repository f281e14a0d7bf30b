import { z } from 'zod';

/** How a rollout or a saved plan shows the node types that it is for. */
export const nodeTypeViewFields = {
  node_type: z.string().describe('The type of node, such as `validator`, or `*` if it is for more than one type.'),
  node_types: z
    .array(z.string())
    .optional()
    .describe('With `node_type` `*`, the types in their order. Absent if it is for every type.'),
};
