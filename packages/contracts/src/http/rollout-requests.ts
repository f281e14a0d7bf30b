import { ACTIVATION_MODES } from '@hoodcloud/domain/fork/staging';
import {
  MIGRATION_TYPES,
  ROLLOUT_STRATEGIES,
  type RolloutStrategyName,
} from '@hoodcloud/domain/state/rollout-strategy-name';
import { DURATION_PATTERN, parseDuration } from '@hoodcloud/domain/time/duration-text';
import { z } from 'zod';
import { nameSchema, optionalReason, shortNameSchema, timeInputSchema, uuidSchema } from '../common/fields.ts';
import { platformArtifactSchema, platformArtifactsSchema } from '../files/manifest-artifacts.ts';
import { configChangeSchema, upgradesFromSchema } from '../files/upgrade-manifest.ts';
import { policyNameSchema, weeklyWindowSchema } from '../policies/policy-specs.ts';
import { batchOrderFields, failureClassesSchema, optionRequestFields } from './rollout-options.ts';

const MAX_HEALTH_WAIT_MS = 24 * 3_600_000;

/**
 * Body of `POST /api/v1/rollouts` and `POST /api/v1/rollouts/plan`. With `upgrade_id` the manifest defines the
 * upgrade (auto mode); without it the request does (manual mode). The creation rules are checked after this schema,
 * and all violations are reported together with status 422.
 */
export const createRolloutSchema = z
  .strictObject({
    name: policyNameSchema
      .optional()
      .describe(
        'An optional name that no other rollout has ever had, so that a declared rollout is created only once.',
      ),
    chain_profile_id: nameSchema.describe('The ID of the chain, as in its `profile.yaml`.'),
    node_type: shortNameSchema
      .optional()
      .describe(
        "One of the chain's `node_types`, such as `validator`, or `*` for every type. " +
          "Default: the manifest's `node_type`, or else every type.",
      ),
    node_types: z
      .array(z.string().min(1).max(50))
      .min(1)
      .max(50)
      .optional()
      .describe('Several node types, in the order in which they are upgraded. Replaces `node_type`.'),
    upgrade_id: nameSchema
      .optional()
      .describe('The manifest that defines the upgrade. If omitted, the request must define it (manual mode).'),
    binary_name: nameSchema.optional().describe('The component to upgrade. Required without `upgrade_id`.'),
    source_version: shortNameSchema
      .optional()
      .describe(
        'The version to upgrade from. With `upgrade_id` it is optional, and nodes on any other version are skipped. ' +
          'Without, it is required and only describes the upgrade: use `upgrades_from` to skip nodes.',
      ),
    upgrades_from: upgradesFromSchema
      .optional()
      .describe(
        "Skip nodes that run none of these versions, such as `v1.4.2`, `1.4.x` or `>=1.4.0`. A manifest's own list also applies.",
      ),
    target_version: shortNameSchema.optional().describe('The version to upgrade to. Required without `upgrade_id`.'),
    target_binary_url: z
      .string()
      .max(2000)
      .optional()
      .describe(
        'Download URL of the file or archive, or the image ' +
          'reference. Required without `upgrade_id` or `artifacts`.',
      ),
    target_binary_checksum: z
      .string()
      .max(200)
      .optional()
      .describe(
        'Checksum of the download, or the image digest, as ' +
          '`sha256:<hex>`. Required without `upgrade_id` or `artifacts`.',
      ),
    target_artifact_member: platformArtifactSchema.shape.member,
    target_artifact_signature: platformArtifactSchema.shape.signature,
    artifacts: platformArtifactsSchema
      .optional()
      .describe(
        'One artifact per platform, keyed by names such as `linux/amd64`. ' +
          'Replaces the `target_binary_*` and `target_artifact_*` fields.',
      ),
    manifest_content_hash: z
      .string()
      .max(100)
      .optional()
      .describe(
        'Hash of the manifest, as `sha256:<hex>`. Without `upgrade_id` it defaults to a hash of the upgrade in the request; ' +
          'with it, the request is rejected if the manifest has another hash.',
      ),
    migration_type: z
      .enum(MIGRATION_TYPES)
      .optional()
      .describe(
        '`none`: node data is not migrated. `compatible`: the old version can read the migrated ' +
          "data. `breaking`: it may not be able to. Default: the manifest's, or `none`.",
      ),
    state_compatibility: z
      .strictObject({
        migration_type: z.enum(MIGRATION_TYPES).default('none').describe('As the field `migration_type`.'),
        notes: z.string().max(10_000).optional().describe('Accepted as in a manifest, and not stored.'),
      })
      .optional()
      .describe('`migration_type` in the form that a manifest has.'),
    recovery_plan: z
      .string()
      .max(10_000)
      .optional()
      .describe(
        'How to recover a node if a rollback is not enough. Required for a breaking ' +
          'migration unless the manifest has one, which takes precedence.',
      ),
    acknowledge_quorum_share: z
      .string()
      .max(20)
      .optional()
      .describe(
        "Allows an `all_at_once` rollout to exceed the chain's quorum limit. Give the " +
          'share of voting power that the validation error names, such as `0.75`.',
      ),
    config_changes: z
      .array(configChangeSchema)
      .max(50)
      .optional()
      .describe('Config files to render from templates and write to each host, in manual mode. Default: none.'),
    strategy: z
      .enum(ROLLOUT_STRATEGIES)
      .optional()
      .describe(
        '`rolling` (successive batches), `canary` (an observed first batch) or ' +
          '`all_at_once`. Required unless the manifest has `fork`, which implies `all_at_once`.',
      ),
    ...optionRequestFields,
    ...batchOrderFields,
    failure_classes: failureClassesSchema
      .optional()
      .describe('Separate limits for each class of failure. If omitted, all failures count the same.'),
    health_wait_ms: z
      .number()
      .int()
      .min(0)
      .max(MAX_HEALTH_WAIT_MS)
      .optional()
      .describe(
        'How long the health check observes each node, in ' +
          "milliseconds. Default: the chain's `health_wait_seconds`.",
      ),
    health_wait_duration: z
      .string()
      .regex(DURATION_PATTERN, { error: 'must be a duration such as 90s or 5m', abort: true })
      .refine((text) => (parseDuration(text) ?? 0) <= MAX_HEALTH_WAIT_MS, 'must be at most 24h')
      .optional()
      .describe('`health_wait_ms` as a duration of at most 24 hours, such as `90s` or `5m`.'),
    start_at_height: z
      .number()
      .int()
      .min(1)
      .max(Number.MAX_SAFE_INTEGER)
      .optional()
      .describe('No node starts before it reaches this block height. For a fork, give the height as announced.'),
    start_at: timeInputSchema
      .optional()
      .describe('No node starts before this time. If omitted, nodes may start immediately.'),
    windows: z
      .array(weeklyWindowSchema)
      .min(1)
      .max(20)
      .optional()
      .describe(
        'Maintenance windows for this rollout only. One of them must be ' +
          'open, in addition to the windows that cover each node.',
      ),
    stage: z
      .boolean()
      .default(false)
      .describe(
        'If true, every node downloads and verifies the artifact in advance, ' +
          'regardless of batches. Default: false, unless the manifest has `fork`.',
      ),
    activation: z
      .enum(ACTIVATION_MODES)
      .default('rollout')
      .describe(
        'What triggers the swap at `start_at_height`: the `rollout`, or each ' +
          'agent when its node reaches the `height` or writes its `plan` file. ' +
          'Default: `rollout`, unless the manifest has `fork`.',
      ),
    drift_policy: z
      .enum(['fail', 'overwrite'])
      .optional()
      .describe("What to do if a config file was edited on the host. Default: the manifest's `drift`, or `fail`."),
    node_ids: z
      .array(uuidSchema)
      .min(1)
      .max(100_000)
      .optional()
      .describe('Upgrade only these nodes. Default: every node of the chain and its selected types.'),
  })
  .meta({
    id: 'CreateRollout',
    examples: [
      {
        chain_profile_id: 'celestia-mocha',
        node_type: 'full',
        binary_name: 'cometbft',
        source_version: 'v1.0.0',
        target_version: 'v2.0.0',
        target_binary_url: 'https://example.org/releases/v2.0.0',
        target_binary_checksum: `sha256:${'b'.repeat(64)}`,
        manifest_content_hash: `sha256:${'c'.repeat(64)}`,
        strategy: 'canary',
        canary_size: 1,
        batch_size: 2,
      },
    ],
  });
export type CreateRolloutBody = z.infer<typeof createRolloutSchema>;
/** The body after the manifest has filled in its node type and what its `fork` implies. */
export type CreateRolloutRequest = CreateRolloutBody & { strategy: RolloutStrategyName; node_type: string };
/** What a caller may send: fields with a default are optional. */
export type CreateRolloutInput = z.input<typeof createRolloutSchema>;

/** Body of every control: the credentials identify the actor, so it carries only the reason. */
export const controlRequestSchema = z
  .strictObject({
    reason: optionalReason,
  })
  .meta({ id: 'Control', examples: [{ reason: 'the exchange asked us to wait' }] });
