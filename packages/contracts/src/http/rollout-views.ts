import { ACTIVATION_MODES } from '@hoodcloud/domain/fork/staging';
import { ROLLOUT_CONTROLS } from '@hoodcloud/domain/state/rollout-control';
import { ROLLOUT_DIRECTIONS, ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { MIGRATION_TYPES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { z } from 'zod';
import { pageQuerySchema, pageSchema, reasonSchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { storedWeeklyWindowSchema } from '../policies/policy-specs.ts';
import { conditionSchema } from './conditions.ts';
import { forkProgressSchema } from './fork.ts';
import { batchOrderSchema, failureClassesSchema, optionViewFields } from './rollout-options.ts';
import { downgradeSchema, rolloutPlanSchema } from './rollout-plan.ts';
import { artifactKindField, nodeTypeViewFields, strategyField } from './view-fields.ts';

/** The latest decision of `decideNext`. */
export const waitingSchema = z.object({
  kind: z.enum(['run', 'wait', 'pause', 'roll_back', 'finish']).describe('The next action of the rollout.'),
  until: timestampSchema
    .nullable()
    .describe('When the rollout is next evaluated if nothing else happens; null if no time is set.'),
  reasons: z.array(reasonSchema).describe('Why this action was chosen.'),
});

export const rolloutSchema = z
  .object({
    id: uuidSchema.describe('The ID of the rollout.'),
    name: z
      .string()
      .nullable()
      .describe('The unique name that it was created with, as by `hoodctl apply`; null if it has none.'),
    group_id: uuidSchema.nullable().describe('The group that the rollout belongs to; null if there is none.'),
    component_index: z
      .number()
      .int()
      .describe('The position of the rollout in its group, starting at 0. Also 0 without a group.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    ...nodeTypeViewFields,
    upgrade_id: z
      .string()
      .nullable()
      .describe('The manifest that defines the upgrade; null if the request defined it (manual mode).'),
    binary_name: z.string().describe('The component, by its name in the chain profile.'),
    source_version: z
      .string()
      .nullable()
      .describe('The version that nodes are upgraded from; null if each node starts from its own version.'),
    target_version: z.string().describe('The version that nodes are upgraded to.'),
    artifact_kind: artifactKindField,
    target_binary_url: z.string().describe('Download URL of the artifact, or the image reference.'),
    target_binary_checksum: z.string().describe('Checksum of the artifact, or the image digest, as `sha256:<hex>`.'),
    artifacts: rolloutPlanSchema.shape.artifacts,
    strategy: strategyField,
    ...optionViewFields,
    batch_order: batchOrderSchema
      .nullable()
      .describe('The requested canaries, explicit batches and ramp; null if only the sizes apply.'),
    failure_classes: failureClassesSchema
      .nullable()
      .describe('Separate limits for each class of failure; null if all failures count the same.'),
    health_wait_ms: z.number().int().describe('How long the health check observes each node, in milliseconds.'),
    start_at_height: z
      .number()
      .int()
      .nullable()
      .describe('No node starts before this block height; null if none was set.'),
    start_at: timestampSchema.nullable().describe('No node starts before this time; null if none was set.'),
    windows: z
      .array(storedWeeklyWindowSchema)
      .nullable()
      .describe('Maintenance windows for this rollout only; null if it has none.'),
    stage: z
      .boolean()
      .describe('If true, every node downloads and verifies the artifact in advance, regardless of batches.'),
    activation: z
      .enum(ACTIVATION_MODES)
      .describe(
        'What triggers the swap at `start_at_height`: the `rollout`, or each agent ' +
          'when its node reaches the `height` or writes its `plan` file.',
      ),
    config_changes: z
      .array(
        z.object({
          path: z.string().describe('Absolute path of the config file on the host.'),
          template: z.string().describe('The template that produces the file.'),
          overrides: z.record(z.string(), z.string()).describe('Template variables for this file; secrets are masked.'),
        }),
      )
      .describe('The config files that the rollout renders and writes to each host.'),
    drift_policy: z
      .enum(['fail', 'overwrite'])
      .describe("What to do if a config file was edited on the host: fail the node's upgrade, or overwrite the file."),
    migration_type: z
      .enum(MIGRATION_TYPES)
      .describe(
        'What the upgrade does to node data. `none`: no migration. `compatible`: the old ' +
          'version can read the migrated data. `breaking`: it may not be able to.',
      ),
    recovery_plan: z
      .string()
      .nullable()
      .describe('How to recover a node if a rollback is not enough; null if none was given.'),
    two_person_approval: z
      .boolean()
      .describe("Whether someone other than the rollout's creator must approve its canaries."),
    start_approval: z
      .boolean()
      .describe(
        'Whether someone other than its creator must approve the rollout before ' +
          'its first node starts. Set from the chain profile at creation.',
      ),
    manifest_content_hash: z.string().describe('Hash of the manifest when the rollout was created, as `sha256:<hex>`.'),
    status: z.enum(ROLLOUT_STATUSES).describe("The rollout's lifecycle status."),
    status_reason: reasonSchema.nullable().describe('Why it has this status; null if no reason was recorded.'),
    conditions: z
      .array(conditionSchema)
      .optional()
      .describe(
        '`Succeeded`: every node that needed the release has it, and none went wrong after its health check; unknown ' +
          'until the rollout has ended. `NeedsOperator`: the rollout does not go on until a person acts.',
      ),
    status_changed_at: timestampSchema.describe('When the status last changed.'),
    direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether nodes are being upgraded or rolled back.'),
    total_nodes: z
      .number()
      .int()
      .describe('The number of nodes in the rollout, including skipped ones. 0 until it starts.'),
    succeeded_nodes: z.number().int().describe('The number of nodes whose status is `succeeded`.'),
    failed_nodes: z
      .number()
      .int()
      .describe('The number of nodes that failed, including those rolled back after a failed upgrade.'),
    pending_nodes: z
      .number()
      .int()
      .describe('The number of nodes that are waiting, in progress or in their health check.'),
    skipped_nodes: z.number().int().describe('The number of nodes that the rollout skipped.'),
    waiting: waitingSchema
      .nullable()
      .describe('The latest decision about what the rollout does next; null if there is none.'),
    created_by: z.string().describe('The actor who created it, such as `key:ann`.'),
    created_at: timestampSchema.describe('When the rollout was created.'),
    started_at: timestampSchema.nullable().describe('When it started; null if it has not.'),
    ended_at: timestampSchema.nullable().describe('When it finished; null if it has not.'),
  })
  .meta({ id: 'Rollout' });
export type RolloutView = z.infer<typeof rolloutSchema>;

/** A rollout with the controls that are allowed now, and whether its manifest has changed. */
export const rolloutDetailSchema = rolloutSchema
  .extend({
    why: z.array(reasonSchema).describe('The reasons for its current state, most important first. Never empty.'),
    in_flight_nodes: z.number().int().describe('The number of nodes that are in progress or in their health check.'),
    attempted_nodes: z
      .number()
      .int()
      .describe('The number of attempted nodes that `failure_threshold` is measured against.'),
    counted_failures: z
      .number()
      .int()
      .describe('The failures that count toward the limits: those that no resume has acknowledged.'),
    threshold_ignored: z
      .boolean()
      .describe("Whether failure limits are ignored, because of `force_continue` or an operator's request."),
    legal_controls: z.array(z.enum(ROLLOUT_CONTROLS)).describe('The controls that are allowed in its current state.'),
    manifest_drift: z
      .enum(['unchanged', 'changed', 'missing'])
      .nullable()
      .describe('Whether the manifest has changed since the rollout was created; null in manual mode.'),
    downgrades: z
      .array(downgradeSchema)
      .optional()
      .describe('The running versions that are newer than the target. Absent once the rollout has started.'),
    source_versions: z
      .array(z.string())
      .describe('The versions that its nodes ran before it, oldest first. Empty if none is known.'),
    fork: forkProgressSchema
      .nullable()
      .describe(
        'Where its fork stands. Null if it is not a fork, if it was canceled or rolled back, ' +
          'and once it has finished and every node of the chain has crossed.',
      ),
  })
  .meta({ id: 'RolloutDetail' });
export type RolloutDetail = z.infer<typeof rolloutDetailSchema>;

export const rolloutListQuerySchema = pageQuerySchema.extend({
  chain_profile_id: z.string().max(100).optional().describe('Return only rollouts of this chain.'),
  status: z.enum(ROLLOUT_STATUSES).optional().describe('Return only rollouts with this status.'),
  name: z.string().max(100).optional().describe('Return only the rollout with this name.'),
});
export const rolloutPageSchema = pageSchema(rolloutSchema);
