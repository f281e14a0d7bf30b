import { DRIFT_KINDS } from '@hoodcloud/domain/health/version-drift';
import { APPLICATION_HEALTHS, NODE_STATES, SYNC_STATUSES } from '@hoodcloud/domain/state/node-state';
import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { ROLLOUT_DIRECTIONS } from '@hoodcloud/domain/state/rollout-status';
import { UPGRADE_PHASES } from '@hoodcloud/domain/state/upgrade-phase';
import { z } from 'zod';
import {
  idListSchema,
  nameSchema,
  optionalReason,
  pageQuerySchema,
  pageSchema,
  reasonSchema,
  shortNameSchema,
  timestampSchema,
  uuidSchema,
} from '../common/fields.ts';
import { checkpointSchema } from './checkpoints.ts';
import { conditionSchema } from './conditions.ts';
import { nodeHoldSchema } from './node-holds.ts';
import { missedTurnsSchema, signingSchema } from './signing.ts';
import { artifactKindField } from './view-fields.ts';

export const createNodeSchema = z
  .strictObject({
    name: z
      .string()
      .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, 'letters, digits, ".", "_" and "-", at most 100')
      .describe('A name that identifies the node to operators.'),
    chain_profile_id: nameSchema.describe('The ID of the chain, as in its `profile.yaml`.'),
    node_type: shortNameSchema.describe("The type of node, one of the chain's `node_types`, such as `validator`."),
    labels: z
      .record(z.string().max(100), z.string().max(500))
      .default({})
      .describe('Key-value pairs that policies and batches select nodes by, such as `zone`. Default: none.'),
    variables: z
      .record(z.string().max(100), z.string().max(10_000))
      .default({})
      .describe("Values for config templates, which take precedence over the chain's. Default: none."),
    reason: optionalReason,
  })
  .meta({
    id: 'CreateNode',
    examples: [
      { name: 'validator-1', chain_profile_id: 'celestia-mocha', node_type: 'full', labels: { region: 'eu' } },
    ],
  });
export type CreateNodeInput = z.input<typeof createNodeSchema>;
export type CreateNodeRequest = z.infer<typeof createNodeSchema>;

export const updateNodeSchema = z
  .strictObject({
    name: createNodeSchema.shape.name.optional().describe('The new name. Default: the name stays.'),
    labels: z
      .record(z.string().min(1).max(100), z.string().max(500).nullable())
      .optional()
      .describe('Labels to set; null removes one. Labels that are not listed stay.'),
    reason: createNodeSchema.shape.reason,
  })
  .meta({ id: 'UpdateNode', examples: [{ name: 'validator-2', labels: { zone: 'eu-2', rack: null } }] });
export type UpdateNodeRequest = z.infer<typeof updateNodeSchema>;

export const nodeComponentSchema = z.object({
  binary_name: z.string().describe('The component, by its name in the chain profile.'),
  runtime_type: z
    .enum(['systemd', 'docker', 'process', 'kubernetes'])
    .describe('What manages the component on its host.'),
  artifact_kind: artifactKindField,
  active: z.boolean().describe('Whether the runtime reports the service as running.'),
  main_pid: z
    .number()
    .int()
    .nullable()
    .describe('The ID of its main process, or in a pod a number that identifies the container; null if it has none.'),
  restarts: z.number().int().describe('How many restarts the runtime has counted.'),
  running_checksum: z
    .string()
    .nullable()
    .describe('Checksum of the running binary, or the image digest; null if none was reported.'),
  installed_checksum: z
    .string()
    .nullable()
    .describe('Checksum of the installed binary, or the image digest; null if none was reported.'),
  reported_version: z
    .string()
    .nullable()
    .describe('The version that the binary reports, for display only; null if it reports none.'),
  binary_version: z
    .string()
    .nullable()
    .describe(
      'The version that the control plane has recorded for it; null if unknown, as while an upgrade starts another.',
    ),
  version_source: z
    .enum(['unknown', 'manifest', 'profile', 'rollout', 'operator', 'discovery'])
    .describe('Where `binary_version` came from.'),
  configs: z
    .array(
      z.object({
        path: z.string().describe('Absolute path of the file on the host.'),
        state: z
          .enum(['as_written', 'edited', 'missing'])
          .describe('Whether the file still has the content that was written. `edited` and `missing` are drift.'),
      }),
    )
    .describe('The config files that rollouts wrote, as the agent last saw them.'),
  crashed: z.boolean().describe('Whether it exited unexpectedly and has not been started since.'),
  crash_looping: z.boolean().describe('Whether it keeps crashing, even if it is running at the moment.'),
  other_instances: z
    .array(z.string())
    .describe('Names of additional running instances of it. Any is a risk of double signing.'),
  health: z
    .enum(APPLICATION_HEALTHS)
    .optional()
    .describe('Its own health. It is `unknown` for a component without a probe.'),
  checkpoints: z
    .array(checkpointSchema)
    .optional()
    .describe('The checkpoints of chain data that its host can restore, newest first.'),
  host_changes: z
    .array(z.string())
    .optional()
    .describe('How the host differs from its `agent.yaml`, such as a changed port or a new node, and what to do.'),
  health_error: z.string().nullable().describe('Why its health or height is unknown; null if there is no such error.'),
  drift: z
    .enum(DRIFT_KINDS)
    .nullable()
    .describe(
      '`other_version`: it does not run what its last rollout installed. `file_differs`: ' +
        'the binary on disk is not the running one. Null if there is no drift.',
    ),
});

export type NodeComponentView = z.infer<typeof nodeComponentSchema>;

export const nodeSchema = z
  .object({
    id: uuidSchema.describe('The ID of the node.'),
    name: z.string().describe('The name that the node was registered with.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    node_type: z.string().describe("The type of node, one of the chain's `node_types`, such as `validator`."),
    labels: z
      .record(z.string(), z.string())
      .describe('Key-value pairs that policies and batches select nodes by, such as `zone`.'),
    state: z.enum(NODE_STATES).describe("The node's lifecycle state. It is `maintenance` during an upgrade."),
    display_state: z
      .string()
      .describe(
        'A one-word summary: `state` unless that is `healthy`, then any ' +
          'problem in `application_health`, then any in `sync_status`. It is `unknown` if `state` is `syncing` and ' +
          '`sync_status` is not, as for a node that does not answer its probes.',
      ),
    conditions: z
      .array(conditionSchema)
      .optional()
      .describe(
        '`Connected`, `Running`, `Healthy`, `Synced` and, for a validator, `Signing`. `state` follows from them.',
      ),
    application_health: z
      .enum(APPLICATION_HEALTHS)
      .describe("The node's health according to the chain's `healthy_expression`."),
    sync_status: z.enum(SYNC_STATUSES).describe('Whether the node is keeping up with its chain.'),
    height: z.number().int().nullable().describe('The block height that the node last reported; null if unknown.'),
    height_grew_at: timestampSchema
      .nullable()
      .optional()
      .describe('When a heartbeat last showed a new block; null if none has.'),
    lag_blocks: z
      .number()
      .int()
      .nullable()
      .optional()
      .describe(
        'How many blocks it was behind its chain or its reference endpoint at its last heartbeat. Null if it is ' +
          'offline, reports no height, or there is nothing to compare it with.',
      ),
    signing: signingSchema.nullable().optional().describe('Whether it signs; null for a node that is no validator.'),
    online: z.boolean().describe("Whether the node's agent has sent a heartbeat recently."),
    last_heartbeat_at: timestampSchema
      .nullable()
      .describe('When the last heartbeat was received; null if there has been none.'),
    clock_skew_ms: z
      .number()
      .int()
      .nullable()
      .describe("How far the agent's clock is ahead of the control plane's, in milliseconds; null if unknown."),
    joined_at: timestampSchema.nullable().describe("When the node's agent joined; null if it has not."),
    quarantined_at: timestampSchema
      .nullable()
      .describe('When the node was quarantined because several hosts use its identity; null if it is not.'),
    pending_approval: z
      .boolean()
      .optional()
      .describe('Whether the node waits for approval. Until then its agent cannot connect.'),
    observe_only: z.boolean().optional().describe('Whether its agent is in observe mode, and refuses every change.'),
    moved_out_at: timestampSchema
      .nullable()
      .optional()
      .describe('When it left its old host; null unless it is waiting to join from a new one.'),
    removed_at: timestampSchema.nullable().optional().describe('When the node was removed; null if it was not.'),
    platform: z
      .string()
      .nullable()
      .describe('The platform that its agent reports, such as `linux/amd64`; null until it joins.'),
    agent_version: z.string().nullable().optional().describe('The release of its agent; null until it connects.'),
    agent_outdated: z.boolean().optional().describe('Whether the server has a newer agent for its host.'),
    components: z.array(nodeComponentSchema).describe('The binaries or containers that the node runs.'),
    holds: z.array(nodeHoldSchema).describe('The holds and pins in effect. Expired ones are not listed.'),
    created_at: timestampSchema.describe('When the node was registered.'),
  })
  .meta({ id: 'Node' });
export type NodeView = z.infer<typeof nodeSchema>;

/** A node with the reasons for its current state. */
export const nodeDetailSchema = nodeSchema
  .extend({
    readings: z
      .array(
        z.object({
          binary_name: z.string().describe('The component, by its name in the chain profile.'),
          peers: z.number().nullable().describe('The number of its peers; null if none was reported.'),
          memory_bytes: z
            .number()
            .nullable()
            .describe('The resident memory of its processes; null if none was reported.'),
        }),
      )
      .optional()
      .describe('What the last heartbeat shows of each component. Empty while the node is offline.'),
    unmet_rules: z
      .array(z.string())
      .optional()
      .describe('Each `healthy_expression` that is false at the last heartbeat, with the values that it read.'),
    why: z.array(reasonSchema).describe('The reasons for its current state, most important first. Never empty.'),
  })
  .meta({ id: 'NodeDetail' });
export type NodeDetail = z.infer<typeof nodeDetailSchema>;

export const nodeListQuerySchema = pageQuerySchema.extend({
  chain_profile_id: z.string().max(100).optional().describe('Return only nodes of this chain.'),
  node_type: z.string().max(50).optional().describe('Return only nodes of this type.'),
  state: z
    .enum(NODE_STATES)
    .optional()
    .describe('Return only nodes in this state. Removed nodes are listed only with `terminated` or by `node_id`.'),
  version: z
    .string()
    .max(50)
    .optional()
    .describe('Return only nodes with a component that is known to run this version.'),
  name: z.string().max(100).optional().describe('Return only nodes whose name contains this text, ignoring case.'),
  node_id: idListSchema.optional().describe('Return only these nodes, given as up to 100 comma-separated IDs.'),
  zone: z.string().max(500).optional().describe('Return only nodes whose `zone` label has this value.'),
  online: z
    .enum(['true', 'false'])
    .optional()
    .describe('Return only online nodes (`true`), or only nodes without a recent heartbeat (`false`).'),
});
export type NodeListQuery = z.infer<typeof nodeListQuerySchema>;
export const nodePageSchema = pageSchema(nodeSchema);

const count = z.number().int();
export const fleetSummaryQuerySchema = z.object({
  chain_profile_id: z.string().max(100).optional().describe('Count only nodes of this chain.'),
});

/** Node counts by chain, state, zone and version. The smallest groups come last. */
export const fleetSummarySchema = z
  .object({
    nodes: count.describe('The total number of nodes.'),
    online: count.describe('The number of nodes whose agent is online.'),
    chains: z
      .array(
        z.object({
          chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
          nodes: count.describe('The number of nodes on this chain.'),
          online: count.describe('How many of them are online.'),
        }),
      )
      .describe('Node counts by chain.'),
    states: z
      .array(
        z.object({
          state: z.enum(NODE_STATES).describe('The lifecycle state that is counted.'),
          nodes: count.describe('The number of nodes in this state.'),
        }),
      )
      .describe('Node counts by state.'),
    zones: z
      .array(
        z.object({
          zone: z.string().nullable().describe('The value of the label; null for nodes without it.'),
          nodes: count.describe('The number of nodes in this zone.'),
          online: count.describe('How many of them are online.'),
        }),
      )
      .describe('Node counts by the `zone` label.'),
    versions: z
      .array(
        z.object({
          chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
          binary_name: z.string().describe('The component, by its name in the chain profile.'),
          version: z
            .string()
            .nullable()
            .describe('The version that is counted; null for nodes whose version is unknown.'),
          nodes: count.describe('The number of nodes that run this version.'),
        }),
      )
      .describe('Node counts by chain, component and version.'),
  })
  .meta({ id: 'FleetSummary' });
export type FleetSummary = z.infer<typeof fleetSummarySchema>;

/** One upgrade or rollback of a node, as recorded by its rollout. */
export const nodeUpgradeSchema = z
  .object({
    rollout_id: uuidSchema.describe('The rollout that the upgrade belongs to.'),
    binary_name: z.string().describe('The component, by its name in the chain profile.'),
    from_version: z.string().nullable().describe('The version that the attempt started from; null if unknown.'),
    to_version: z
      .string()
      .describe('The version that the attempt installs. For a rollback, this is the earlier version.'),
    direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether the latest attempt was an upgrade or a rollback.'),
    status: z.enum(NODE_UPGRADE_STATUSES).describe('The status of the node in that rollout.'),
    phase: z
      .enum(UPGRADE_PHASES)
      .nullable()
      .describe('The last phase that the attempt reached; null if it reached none.'),
    reason: reasonSchema.nullable().describe('Why it has this status; null if no reason was recorded.'),
    error_message: z.string().nullable().describe('What went wrong in the attempt; null if there was no error.'),
    attempts: count.describe('How many attempts were started on the node in that rollout.'),
    started_at: timestampSchema.nullable().describe('When it started; null if it has not.'),
    ended_at: timestampSchema.nullable().describe('When it finished; null if it has not.'),
    duration_ms: count.nullable().describe('How long the attempt took, in milliseconds; null until it finishes.'),
    downtime_ms: count
      .nullable()
      .describe(
        'The time from the stop until the process started, in milliseconds, without the time until it served again; null if the agent has not reported it.',
      ),
    missed: missedTurnsSchema,
    has_log: z
      .boolean()
      .describe('Whether `GET /rollouts/{id}/nodes/{nodeId}/logs` has the last log lines of the failed version.'),
  })
  .meta({ id: 'NodeUpgrade' });
export type NodeUpgradeView = z.infer<typeof nodeUpgradeSchema>;
export const nodeUpgradePageSchema = pageSchema(nodeUpgradeSchema);

export const joinTokenRequestSchema = z
  .strictObject({
    expires_in_seconds: z
      .number()
      .int()
      .min(60)
      .max(604_800)
      .default(3600)
      .describe('How long the token is valid, in seconds. Default: 3600.'),
    reason: optionalReason,
  })
  .meta({ id: 'CreateJoinToken', examples: [{ expires_in_seconds: 3600 }] });

export const joinTokenSchema = z.object({
  node_id: uuidSchema.describe('The node that an agent becomes by joining with this token.'),
  join_token: z
    .string()
    .describe(
      'The one-time token. It is shown only once, because only its hash is ' +
        'stored. Empty in a dry run and when an `Idempotency-Key` is repeated.',
    ),
  expires_at: timestampSchema.describe('When the token expires.'),
});
export type JoinTokenView = z.infer<typeof joinTokenSchema>;

export const nameVersionSchema = z
  .strictObject({
    version: shortNameSchema.describe('The version to record for what the component runs now.'),
    reason: optionalReason,
  })
  .meta({ id: 'NameVersion', examples: [{ version: 'v1.0.0' }] });
export const nodeComponentParamsSchema = z.object({
  id: uuidSchema.describe('The ID of the node.'),
  binary: nameSchema.describe('The component, by its name in the chain profile.'),
});
