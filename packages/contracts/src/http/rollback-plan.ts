import { DATA_RISKS } from '@hoodcloud/domain/release/rollback-risk';
import { z } from 'zod';
import { dryRunQuerySchema, uuidSchema } from '../common/fields.ts';
import { hostChecksSchema } from './host-checks.ts';
import { planHookSchema } from './rollout-plan.ts';
import { controlRequestSchema } from './rollout-requests.ts';

const KEEP_DATA = 'In a rollback, leave the chain data as it is, even where there is a checkpoint.';

export const rollbackRequestSchema = controlRequestSchema
  .extend({
    acknowledge_state_risk: z
      .boolean()
      .optional()
      .describe('In a rollback, accept the risk to the chain data. Required if its plan has `needs_acknowledgement`.'),
    keep_data: z.boolean().optional().describe(KEEP_DATA),
  })
  .meta({ id: 'RollbackControl', examples: [{ reason: 'the release leaks memory' }] });
export type RollbackRequest = z.infer<typeof rollbackRequestSchema>;

export const rollbackPlanQuerySchema = z.object({ keep_data: dryRunQuerySchema.shape.dry_run.describe(KEEP_DATA) });

const rollbackNodeSchema = z.object({
  node_id: uuidSchema.describe('The ID of the node.'),
  node_name: z.string().describe('The name that the node was registered with.'),
  to_version: z.string().nullable().describe('The version that it returns to; null if only its checksum is known.'),
  data_risk: z
    .enum(DATA_RISKS)
    .describe(
      '`none`: the previous version should read the data. `checkpoint`: the data from before the upgrade is restored. ' +
        '`unreadable`: the previous version may not read the data. `damage`: it is known to damage it.',
    ),
  message: z.string().describe("What happens to the node's chain data."),
});

const componentRollbackSchema = z.object({
  rollout_id: uuidSchema.describe('The rollout that is undone.'),
  binary_name: z.string().describe('The component, by its name in the chain profile.'),
  from_version: z.string().describe('The version that is removed.'),
  batch_size: z.number().int().describe('The most nodes that are rolled back at a time.'),
  nodes: z.array(rollbackNodeSchema).describe('The nodes that would be rolled back, in order.'),
  hooks: z.array(planHookSchema).describe('The commands that would run on each host, in order.'),
  recovery_plan: z
    .string()
    .nullable()
    .describe('How to recover a node if the rollback is not enough; null if unknown.'),
  host_checks: hostChecksSchema.optional().describe('Whether the hosts would accept the rollback.'),
  warnings: z.array(z.string()).describe('Messages about nodes that are left out, and about other risks.'),
});
export type ComponentRollbackView = z.infer<typeof componentRollbackSchema>;

/** What the rollback of a rollout or a group would do. */
export const rollbackPlanSchema = z
  .object({
    needs_acknowledgement: z.boolean().describe('Whether the request must set `acknowledge_state_risk`.'),
    components: z
      .array(componentRollbackSchema)
      .describe('One item for a rollout. For a group, its last component first.'),
  })
  .meta({ id: 'RollbackPlan' });
export type RollbackPlanView = z.infer<typeof rollbackPlanSchema>;
