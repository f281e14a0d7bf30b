import { HOOK_POINTS } from '@hoodcloud/domain/state/vendor-hook';
import { z } from 'zod';
import { reasonSchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { platformArtifactsSchema } from '../files/manifest-artifacts.ts';
import { forkSchema } from './fork.ts';
import { hostChecksSchema } from './host-checks.ts';
import { fieldErrorSchema } from './problem.ts';

const plannedNodeSchema = z.object({
  node_id: uuidSchema.describe('The ID of the node.'),
  node_name: z.string().describe('The name that the node was registered with.'),
  source_version: z
    .string()
    .nullable()
    .describe(
      'The version that the node runs now; null if unknown. Set it ' +
        'with `POST /nodes/{id}/components/{binary}/version`.',
    ),
  online: z.boolean().describe("Whether the node's agent has sent a heartbeat recently."),
});

/** The change to one config file, listed once for all nodes on which it is the same. */
const configDiffSchema = z
  .object({
    path: z.string().describe('Absolute path of the config file on the host.'),
    change: z
      .enum(['changed', 'unchanged', 'unseen'])
      .describe(
        'Whether the new content differs from what the agent last saw. `unseen`: no agent has reported the file.',
      ),
    nodes: z
      .array(
        z.object({
          node_id: uuidSchema.describe('The ID of the node.'),
          node_name: z.string().describe('The name that the node was registered with.'),
        }),
      )
      .describe('The nodes on which the file changes in this way.'),
    current_checksum: z
      .string()
      .nullable()
      .describe(
        'Checksum of the file as the agent last saw it; null if it was never ' +
          'reported, or is withheld because the diff has secrets.',
      ),
    planned_checksum: z.string().nullable().describe('Checksum of the new content; null if it is unknown or withheld.'),
    edited_on_host: z.boolean().describe('Whether the file on the host differs from what a rollout last wrote.'),
    diff: z
      .string()
      .nullable()
      .describe('A unified diff with secrets masked; null if none can be made, in which case see `remark`.'),
    remark: z.string().nullable().describe('A note about the diff, such as why there is none; otherwise null.'),
  })
  .meta({ id: 'ConfigDiff' });
export type ConfigDiffView = z.infer<typeof configDiffSchema>;

/** What the control plane found at an artifact's URL. Hosts may get a different result. */
const plannedArtifactSchema = z
  .object({
    platform: z.string().nullable().describe('The platform that the artifact is for; null if it is for all platforms.'),
    url: z.string().describe('Download URL of the artifact, or the image reference.'),
    checksum: z.string().describe('The expected checksum or image digest, as `sha256:<hex>`.'),
    state: z
      .enum(['reachable', 'refused', 'unreachable', 'not_asked'])
      .describe(
        "The result of the control plane's request for the URL. `refused`: an error response. " +
          '`unreachable`: no response in time. `not_asked`: not checked, see `remark`.',
      ),
    size_bytes: z.number().int().nullable().describe('The size that the server reported, in bytes; null if unknown.'),
    remark: z.string().nullable().describe('Details about `state`; null if there are none.'),
  })
  .meta({ id: 'PlannedArtifact' });
export type PlannedArtifactView = z.infer<typeof plannedArtifactSchema>;

/** Estimates from the medians of successful upgrades of the same binary on the same chain. */
const planEstimateSchema = z
  .object({
    past_upgrades: z
      .number()
      .int()
      .describe('The number of past upgrades that the estimate is based on. If 0, the other fields are null.'),
    node_ms: z
      .number()
      .int()
      .nullable()
      .describe('The expected time per node, in milliseconds; null without past upgrades.'),
    downtime_ms: z
      .number()
      .int()
      .nullable()
      .describe('The median downtime per node, in milliseconds; null if unknown.'),
    rollout_ms: z
      .number()
      .int()
      .nullable()
      .describe(
        'The expected time for all batches, in milliseconds, without ' +
          'pauses, failures or approvals; null without past upgrades.',
      ),
  })
  .meta({ id: 'PlanEstimate' });

/** The most that a batch takes down at once: nodes of the fleet, nodes of one zone, or voting power. */
const planShareSchema = z
  .object({
    measure: z.enum(['nodes', 'power']).describe('Whether `down` and `total` count nodes or voting power.'),
    zone: z.string().nullable().describe('The value of the `zone` label that is counted; null for all nodes.'),
    batch_index: z.number().int().describe('The batch in which the most is down at once.'),
    down: z.number().int().describe('The most nodes or voting power that is down at once.'),
    total: z
      .number()
      .int()
      .describe(
        'The number of nodes of this chain and type (in the zone, if one ' +
          'is given), or the voting power of the whole chain.',
      ),
  })
  .meta({ id: 'PlanShare' });
export type PlanShareView = z.infer<typeof planShareSchema>;

/** When the first node would start if the rollout were started now, and what currently blocks nodes. */
const planScheduleSchema = z
  .object({
    first_start_at: timestampSchema
      .nullable()
      .describe(
        'When the first node would start if the rollout were started now; ' +
          'null if no node is planned or its windows never overlap.',
      ),
    holds: z
      .array(
        z.object({
          sentence: z.string().describe('A message that says what blocks the nodes.'),
          nodes: z.number().int().describe('The number of nodes that it blocks.'),
        }),
      )
      .describe('The maintenance windows, freezes and start time that currently block nodes.'),
  })
  .meta({ id: 'PlanSchedule' });
export type PlanScheduleView = z.infer<typeof planScheduleSchema>;

/** A hook: a command that the upgrade runs on each host. */
export const planHookSchema = z
  .object({
    name: z.string().describe('The name of the hook or duty.'),
    at: z
      .enum(HOOK_POINTS)
      .describe('The point in the upgrade at which it runs. `duty` is a check just before the node stops.'),
    command: z.array(z.string()).describe('The binary and arguments that run on the host.'),
    timeout_ms: z.number().int().describe('Timeout of the command, in milliseconds.'),
    undo: z
      .array(z.string())
      .nullable()
      .describe('The command that reverts it during a rollback; null if there is none.'),
    drains: z.boolean().optional().describe('True if it takes the node out of a load balancer or puts it back.'),
    accepted_exit_codes: z
      .array(z.number().int())
      .optional()
      .describe('Exit codes that count as success in addition to 0. Absent if there are none.'),
    ask_again: z
      .object({
        exit_codes: z.array(z.number().int()).describe('Exit codes that mean the node is still busy.'),
        longest_wait_ms: z.number().int().describe('How long the check is retried, in milliseconds.'),
      })
      .optional()
      .describe('How a duty check is retried. Absent for other hooks.'),
    beacon: z
      .object({
        margin_ms: z.number().int().describe('The node is not stopped if a duty starts within this many milliseconds.'),
        sync_committee: z.boolean().describe('Whether sync committees are waited for too, not only proposals.'),
        then_proceed: z.boolean().describe('Whether the node is stopped after the longest wait, instead of failing.'),
      })
      .optional()
      .describe('Set for a duty check that asks a beacon node. Its `command` is empty.'),
  })
  .meta({ id: 'PlanHook' });
export type PlanHookView = z.infer<typeof planHookSchema>;

export const downgradeSchema = z
  .object({
    from_version: z.string().describe('A version that some of the nodes run now.'),
    by: z.enum(['number', 'date']).describe('Whether the target has a lower number, or was released earlier.'),
    message: z.string().describe('A message that names both versions and the risk.'),
  })
  .meta({ id: 'Downgrade' });
export type DowngradeView = z.infer<typeof downgradeSchema>;

/** What a rollout would do: which nodes in which order, which are skipped and why, and every rule it breaks. */
export const rolloutPlanSchema = z
  .object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    binary_name: z.string().nullable().describe('The component to upgrade; null if the request does not specify one.'),
    target_version: z
      .string()
      .nullable()
      .describe('The version that nodes would be upgraded to; null if the request does not specify one.'),
    target_binary_url: z
      .string()
      .nullable()
      .describe('Download URL of the artifact, or the image reference; null if the request does not specify one.'),
    target_binary_checksum: z
      .string()
      .nullable()
      .describe('Checksum of the artifact, or the image digest; null if the request does not specify one.'),
    artifacts: platformArtifactsSchema
      .nullable()
      .describe(
        'The artifact for each platform, of which `target_binary_url` and ' +
          '`target_binary_checksum` show the first. Null if one artifact serves all platforms.',
      ),
    fork: forkSchema.optional().describe('The fork that the manifest declares. Absent if the upgrade is not a fork.'),
    migration_type: z
      .string()
      .describe(
        'What the upgrade does to node data. `none`: no migration. `compatible`: the old ' +
          'version can read the migrated data. `breaking`: it may not be able to.',
      ),
    rollback_tier: z
      .number()
      .int()
      .nullable()
      .describe(
        'What a rollback guarantees: 1 for `migration_type` none, 2 for compatible, and 3 ' +
          'for breaking, where the old binary may not read the data. Null if unknown.',
      ),
    manifest_content_hash: z
      .string()
      .nullable()
      .describe('Hash of the manifest, as `sha256:<hex>`; null if the request does not specify one.'),
    config_paths: z.array(z.string()).describe('Paths of the config files that the upgrade writes on each host.'),
    hooks: z
      .array(planHookSchema)
      .optional()
      .describe('The hooks that would run on each host, in order. Absent in plans saved by older releases.'),
    config_diffs: z
      .array(configDiffSchema)
      .describe('The config changes on the nodes that would be upgraded. Diffs cover the first 100 nodes.'),
    artifact_checks: z
      .array(plannedArtifactSchema)
      .describe('Whether the control plane can reach each artifact. Hosts may get a different result.'),
    host_checks: hostChecksSchema
      .optional()
      .describe(
        'What the hosts of the planned nodes found when they ran the checks of the upgrade, without ' +
          'downloading or changing anything. Absent in plans saved by older releases.',
      ),
    estimate: planEstimateSchema.describe(
      'Expected durations, from the medians of successful upgrades of this component on this chain.',
    ),
    shares: z
      .array(planShareSchema)
      .describe('The most that would be down at once: of all nodes, of each zone and of the voting power.'),
    schedule: planScheduleSchema
      .optional()
      .describe('When the first node would start. Absent in plans saved by older releases.'),
    batches: z
      .array(
        z.object({
          index: z.number().int().describe('The position of the batch, starting at 0.'),
          canary: z.boolean().describe('Whether this is the canary batch.'),
          of: z
            .string()
            .nullable()
            .describe("A summary of the batch's selector; null if the request defined no batches."),
          nodes: z.array(plannedNodeSchema).describe('The nodes that the batch upgrades.'),
        }),
      )
      .describe('The batches, in the order in which they would run.'),
    ineligible: z
      .array(
        z.object({
          node_id: uuidSchema.describe('The ID of the node.'),
          node_name: z.string().describe('The name that the node was registered with.'),
          reason: reasonSchema.describe('Why the node would be skipped.'),
        }),
      )
      .describe('The nodes that would be skipped.'),
    sources: z
      .array(
        z.object({
          version: z.string().nullable().describe('A current version; null for nodes whose version is unknown.'),
          nodes: z.number().int().describe('The number of nodes that run it.'),
        }),
      )
      .describe('The versions that the nodes run now.'),
    unknown_signing: z
      .array(
        z.object({
          node_name: z.string().describe('The name of the validator.'),
          cause: z.string().nullable().describe('Why, as its agent reports it; null if it reports no signing.'),
        }),
      )
      .optional()
      .describe(
        'The planned validators whose signing cannot be read, and so is not checked. Absent if there are none.',
      ),
    known_as: z
      .array(z.string())
      .optional()
      .describe("The other versions as which the chain's nodes have run the target's files. Absent if there are none."),
    downgrades: z
      .array(downgradeSchema)
      .optional()
      .describe('The running versions that are newer than the target. Absent if there are none.'),
    failures_allowed: z
      .number()
      .int()
      .nullable()
      .describe(
        'How many failures are allowed once all nodes have been ' +
          'attempted; null if `force_continue` removes the limit.',
      ),
    warnings: z.array(z.string()).describe('Messages about risks that do not prevent the rollout.'),
    violations: z
      .array(fieldErrorSchema)
      .describe('The validation rules that the request breaks. It can be created only if this is empty.'),
  })
  .meta({ id: 'RolloutPlan' });
export type RolloutPlanView = z.infer<typeof rolloutPlanSchema>;
