import { ROLLOUT_GROUP_CONTROLS } from '@hoodcloud/domain/state/rollout-group-control';
import { FAILURE_POLICIES, ROLLOUT_GROUP_STATUSES } from '@hoodcloud/domain/state/rollout-group-status';
import { ROLLOUT_DIRECTIONS, ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { ROLLOUT_STRATEGIES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { z } from 'zod';
import {
  nameSchema,
  pageQuerySchema,
  pageSchema,
  reasonSchema,
  timeInputSchema,
  timestampSchema,
  uuidSchema,
} from '../common/fields.ts';
import { storedWeeklyWindowSchema } from '../policies/policy-specs.ts';
import { batchOrderFields, optionInheritedFields } from './rollout-options.ts';
import { rolloutPlanSchema } from './rollout-plan.ts';
import { controlRequestSchema, createRolloutSchema } from './rollout-requests.ts';
import { rolloutSchema } from './rollout-views.ts';
import { failurePolicyField, strategyField } from './view-fields.ts';

const { shape } = createRolloutSchema;

/** Rollout options. A component inherits those it omits from the group, then from the defaults of `POST /rollouts`. */
const settings = {
  ...optionInheritedFields,
  ...batchOrderFields,
  failure_classes: shape.failure_classes,
  start_at: shape.start_at,
  start_at_height: shape.start_at_height,
  windows: shape.windows,
  activation: shape.activation.unwrap().optional().describe(`${shape.activation.description}`),
  health_wait_ms: shape.health_wait_ms,
  health_wait_duration: shape.health_wait_duration,
  drift_policy: shape.drift_policy,
  acknowledge_quorum_share: shape.acknowledge_quorum_share,
};

/** The settings that schedule hosts or count their failures. With `host_by_host`, only the group can set them. */
export const HOST_SETTINGS: readonly string[] = [
  ...['strategy', 'batch_size', 'canary_size', 'max_in_flight', ...Object.keys(batchOrderFields)],
  ...['failure_threshold', 'max_failures', 'min_attempted', 'failure_classes', 'force_continue'],
  ...['offline_policy', 'late_nodes', 'start_at', 'start_at_height', 'windows'],
];

/** One entry of `component_order`. It defines the upgrade itself unless `upgrade_id` names a manifest. */
const groupComponentRequestSchema = z.strictObject({
  binary_name: nameSchema
    .optional()
    .describe("The component, by its name in the chain profile. Default: the manifest's."),
  component_index: z
    .number()
    .int()
    .min(0)
    .optional()
    .describe("Must equal the entry's position in `component_order`, starting at 0, which is also the default."),
  upgrade_id: shape.upgrade_id,
  source_version: shape.source_version,
  upgrades_from: shape.upgrades_from,
  target_binary_url: shape.target_binary_url,
  target_binary_checksum: shape.target_binary_checksum,
  target_artifact_member: shape.target_artifact_member,
  target_artifact_signature: shape.target_artifact_signature,
  artifacts: shape.artifacts,
  manifest_content_hash: shape.manifest_content_hash,
  migration_type: shape.migration_type,
  state_compatibility: shape.state_compatibility,
  recovery_plan: shape.recovery_plan,
  config_changes: shape.config_changes,
  strategy: shape.strategy.optional().describe("The strategy for this component. Default: the group's."),
  ...settings,
});

/**
 * Body of `POST /api/v1/rollout-groups`. The creation rules of the group and of each component are checked after this
 * schema, and all violations are reported together with status 422.
 */
export const createRolloutGroupSchema = z
  .strictObject({
    chain_profile_id: shape.chain_profile_id,
    node_type: shape.node_type.describe(
      "The type of node, or `*` for every type. Default: that of the manifests, or the chain's only type.",
    ),
    failure_policy: z
      .enum(FAILURE_POLICIES)
      .optional()
      .describe(
        'Required. When a component fails, `partial_ok` ends the group and keeps what was ' +
          'upgraded, `rollback_all` rolls back every component, and `manual` pauses the group.',
      ),
    desired_versions: z
      .record(z.string().min(1).max(100), z.string().min(1).max(50))
      .describe('The target version of each component, keyed by `binary_name`.'),
    component_order: z
      .array(groupComponentRequestSchema)
      .max(20)
      .describe('The components to upgrade, in order. Each inherits the rollout options that it omits from the group.'),
    strategy: z
      .enum(ROLLOUT_STRATEGIES)
      .describe('The strategy (`rolling`, `canary` or `all_at_once`) for components that do not set their own.'),
    gate_timeout_ms: z
      .number()
      .int()
      .min(0)
      .max(7 * 24 * 3_600_000)
      .default(1_800_000)
      .describe(
        'How long to wait for healthy nodes after each component before it ' +
          'counts as failed, in milliseconds. Default: 1800000 (30 minutes).',
      ),
    node_ids: shape.node_ids,
    host_by_host: z
      .boolean()
      .optional()
      .describe(
        'If true, all components of a host change before its health is checked, and a host that fails is rolled back ' +
          'as a whole. Default: false, which upgrades one component on all hosts before the next.',
      ),
    stage: z
      .boolean()
      .optional()
      .describe(
        'If true, every node downloads and verifies all components before the first one is upgraded. ' +
          'Staging begins with the control `stage` or `start`, which also selects the nodes. Default: as `host_by_host`.',
      ),
    deadline: timeInputSchema
      .optional()
      .describe(
        'When every component must be upgraded, such as the time of a fork. The plan warns if the group would ' +
          'miss it, and the status once it has. It lifts no window or other rule.',
      ),
    ...settings,
  })
  .meta({ id: 'CreateRolloutGroup' });
export type CreateRolloutGroupRequest = z.infer<typeof createRolloutGroupSchema>;
export type CreateRolloutGroupInput = z.input<typeof createRolloutGroupSchema>;

/** Body of `skip`. */
export const skipComponentSchema = controlRequestSchema.extend({
  component_index: z
    .number()
    .int()
    .min(0)
    .optional()
    .describe('The position of the component to skip, starting at 0. Default: the current component.'),
});

const hostByHost = z.boolean().describe('Whether all components of a host change together, before the next host.');

/** What a group would do: the plan of each component in order, and every rule that it breaks. */
export const rolloutGroupPlanSchema = z
  .object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    failure_policy: z
      .enum(FAILURE_POLICIES)
      .nullable()
      .describe('What happens when a component fails; null if the request did not set it.'),
    host_by_host: hostByHost,
    components: z
      .array(
        z.object({
          component_index: z.number().int().describe('The position of the component in its group, starting at 0.'),
          binary_name: z.string().describe('The component, by its name in the chain profile.'),
          plan: rolloutPlanSchema.describe('What the rollout of this component would do.'),
        }),
      )
      .describe('The plan of each component, in order.'),
    warnings: z.array(z.string()).describe('Risks of the group as a whole, such as a deadline that it would miss.'),
    violations: rolloutPlanSchema.shape.violations,
  })
  .meta({ id: 'RolloutGroupPlan' });
export type RolloutGroupPlanView = z.infer<typeof rolloutGroupPlanSchema>;

/** The latest decision of `decideGroup`. */
const groupWaitingSchema = z.object({
  kind: z
    .enum(['start_component', 'steer', 'wait', 'pause', 'roll_back', 'finish'])
    .describe('The next action. `steer` passes a control on to the rollout of a component.'),
  until: timestampSchema
    .nullable()
    .describe('When the group is next evaluated if nothing else happens; null if no time is set.'),
  reasons: z.array(reasonSchema).describe('Why this action was chosen.'),
});

const groupComponentSchema = z.object({
  component_index: z.number().int().describe('The position of the component in its group, starting at 0.'),
  binary_name: z.string().describe('The component, by its name in the chain profile.'),
  upgrade_id: rolloutSchema.shape.upgrade_id,
  source_version: rolloutSchema.shape.source_version,
  target_version: z.string().describe('The version that nodes are upgraded to.'),
  strategy: strategyField,
  start_at: timestampSchema.nullable().describe('No node starts before this time; null if there is no such time.'),
  start_at_height: z.number().int().nullable().describe('No node starts before this height; null if there is none.'),
  windows: z.array(storedWeeklyWindowSchema).nullable().describe('Its own maintenance windows; null if it has none.'),
});

export const rolloutGroupSchema = z
  .object({
    id: uuidSchema.describe('The ID of the group.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    node_type: z.string().describe('The type of node, such as `validator`, or `*` for every type.'),
    status: z
      .enum(ROLLOUT_GROUP_STATUSES)
      .describe("The group's lifecycle status. `partial` means that only some components were upgraded."),
    status_reason: reasonSchema.nullable().describe('Why it has this status; null if no reason was recorded.'),
    conditions: rolloutSchema.shape.conditions.describe(
      '`Succeeded`: every component has succeeded; unknown until the group has ended.',
    ),
    status_changed_at: timestampSchema.describe('When the status last changed.'),
    direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether nodes are being upgraded or rolled back.'),
    failure_policy: failurePolicyField,
    component_order: z.array(groupComponentSchema).describe('The components, in the order in which they are upgraded.'),
    desired_versions: z
      .record(z.string(), z.string())
      .describe('The target version of each component, keyed by `binary_name`.'),
    strategy: z.enum(ROLLOUT_STRATEGIES).describe('The strategy for components that do not set their own.'),
    gate_timeout_ms: z
      .number()
      .int()
      .describe('How long the group waits for healthy nodes after each component, in milliseconds.'),
    host_by_host: hostByHost,
    stage: z.boolean().describe('Whether all components are staged before the first one is upgraded.'),
    deadline: timestampSchema
      .nullable()
      .describe('When every component must be upgraded; null if there is no such time.'),
    waiting: groupWaitingSchema
      .nullable()
      .describe('The latest decision about what the group does next; null if there is none.'),
    created_by: z.string().describe('The actor who created it, such as `key:ann`.'),
    created_at: timestampSchema.describe('When the group was created.'),
    started_at: timestampSchema.nullable().describe('When it started; null if it has not.'),
    ended_at: timestampSchema.nullable().describe('When it finished; null if it has not.'),
  })
  .meta({ id: 'RolloutGroup' });
export type RolloutGroupView = z.infer<typeof rolloutGroupSchema>;

/** One group with the rollouts of the components that have started or been staged, in order. */
export const rolloutGroupDetailSchema = rolloutGroupSchema
  .extend({
    why: z.array(reasonSchema).describe('The reasons for its current state, most important first. Never empty.'),
    rollouts: z
      .array(rolloutSchema)
      .describe('The rollouts of the components that have started or been staged, in order.'),
    legal_controls: z
      .array(z.enum(ROLLOUT_GROUP_CONTROLS))
      .describe('The controls that are allowed in its current state.'),
  })
  .meta({ id: 'RolloutGroupDetail' });
export type RolloutGroupDetail = z.infer<typeof rolloutGroupDetailSchema>;

const componentProgressSchema = groupComponentSchema.extend({
  rollout_id: uuidSchema.nullable().describe("The component's rollout; null until its turn comes or it is staged."),
  status: z.enum(ROLLOUT_STATUSES).nullable().describe('The status of that rollout; null if there is none.'),
  status_reason: reasonSchema.nullable().describe('Why it has this status; null if no reason was recorded.'),
  direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether nodes are being upgraded or rolled back.'),
  skipped: z.boolean().describe('Whether an operator skipped the component.'),
  conditions: rolloutSchema.shape.conditions,
  total_nodes: rolloutSchema.shape.total_nodes,
  succeeded_nodes: rolloutSchema.shape.succeeded_nodes,
  failed_nodes: rolloutSchema.shape.failed_nodes,
  pending_nodes: rolloutSchema.shape.pending_nodes,
  skipped_nodes: rolloutSchema.shape.skipped_nodes,
  staging: z
    .object({
      nodes: z.number().int().describe('The number of nodes that have not started their upgrade.'),
      staged: z.number().int().describe('How many of them have downloaded and verified the release.'),
      not_ready: z.number().int().describe("How many of them failed to. The rollout's nodes show why."),
    })
    .nullable()
    .describe('The readiness of the component; null if it is not being staged, or no node is left to start.'),
  blocked_by: z.array(reasonSchema).describe('What keeps its nodes from starting, such as a start time or a window.'),
});
export type ComponentProgress = z.infer<typeof componentProgressSchema>;

/** Group status and per-component progress (spec "Rollout Group Endpoints"). */
export const rolloutGroupStatusSchema = rolloutGroupDetailSchema
  .pick({
    id: true,
    status: true,
    status_reason: true,
    conditions: true,
    direction: true,
    failure_policy: true,
    waiting: true,
    why: true,
  })
  .extend({
    components: z.array(componentProgressSchema).describe('The progress of each component, in order.'),
  })
  .meta({ id: 'RolloutGroupStatus' });
export type RolloutGroupStatusView = z.infer<typeof rolloutGroupStatusSchema>;

export const rolloutGroupListQuerySchema = pageQuerySchema.extend({
  chain_profile_id: z.string().optional().describe('Return only groups of this chain.'),
  status: z.enum(ROLLOUT_GROUP_STATUSES).optional().describe('Return only groups with this status.'),
});
export const rolloutGroupPageSchema = pageSchema(rolloutGroupSchema);
