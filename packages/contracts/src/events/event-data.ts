import { NODE_STATES } from '@hoodcloud/domain/state/node-state';
import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { ROLLOUT_CONTROLS } from '@hoodcloud/domain/state/rollout-control';
import { ROLLOUT_GROUP_CONTROLS } from '@hoodcloud/domain/state/rollout-group-control';
import { ROLLOUT_GROUP_STATUSES } from '@hoodcloud/domain/state/rollout-group-status';
import { ROLLOUT_DIRECTIONS, ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { UPGRADE_PHASES } from '@hoodcloud/domain/state/upgrade-phase';
import { z } from 'zod';
import type { EventKind } from '../common/event-kinds.ts';
import { keyScopeSchema, scopeSchema } from '../http/scopes.ts';
import { failurePolicyField, strategyField } from '../http/view-fields.ts';
import { INCIDENT_EVENT_DATA } from './incident-event-data.ts';
import { UPCOMING_EVENT_DATA } from './upcoming-event-data.ts';
import { UPLOAD_EVENT_DATA } from './upload-event-data.ts';

const rollbackTerms = {
  acknowledge_state_risk: z.boolean().optional().describe('Whether a rollback accepted the risk to the chain data.'),
  keep_data: z.boolean().optional().describe('Whether a rollback was told not to restore checkpoints.'),
};
const count = z.number().int().nonnegative();
const phase = z.enum(UPGRADE_PHASES);
const nothing = z.object({});
const why = z
  .string()
  .nullable()
  .optional()
  .describe('The reason that the operator gave; null or absent if there was none.');

const rolloutStatusChange = z.object({
  from: z.enum(ROLLOUT_STATUSES).describe('The status of the rollout before the change.'),
  to: z.enum(ROLLOUT_STATUSES).describe('The status of the rollout after the change.'),
  direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether nodes are being upgraded or rolled back.'),
});
const groupStatusChange = z.object({
  from: z.enum(ROLLOUT_GROUP_STATUSES).describe('The status of the group before the change.'),
  to: z.enum(ROLLOUT_GROUP_STATUSES).describe('The status of the group after the change.'),
  direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether nodes are being upgraded or rolled back.'),
});
const attempt = z.object({
  from: z.enum(NODE_UPGRADE_STATUSES).describe("The node's status in the rollout before the change."),
  to: z.enum(NODE_UPGRADE_STATUSES).describe("The node's status in the rollout after the change."),
  phase: phase.nullable().describe('The last phase that the attempt reached; null if it reached none.'),
  attempt: count.describe('How many attempts have been started on the node in this rollout.'),
  direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether the attempt is an upgrade or a rollback.'),
});
/** A change of phase. From the status `validating` on, `from` and `to` are node statuses instead of phases. */
const phaseChange = z.object({
  from: z
    .union([phase, z.enum(NODE_UPGRADE_STATUSES)])
    .nullable()
    .describe('The previous phase or node status; null before the first phase.'),
  to: z.union([phase, z.enum(NODE_UPGRADE_STATUSES)]).describe('The new phase or node status.'),
  phase: phase.nullable().describe('The current phase of the attempt; null if it has none.'),
  command_id: z
    .string()
    .optional()
    .describe('The command that reported the phase. Absent if the control plane made the change.'),
  action_name: z.string().optional().describe('The step that the agent was running, if it reported one.'),
});

/** A policy before and after a change. `before` is null on creation, and `after` is null on deletion. */
const policy = z.object({
  kind: z.string().describe('The type of policy, such as `freeze`.'),
  name: z.string().describe('The name of the policy, unique among policies of its kind.'),
  before: z
    .record(z.string(), z.unknown())
    .nullable()
    .describe('The policy before the change; null if it was created.'),
  after: z.record(z.string(), z.unknown()).nullable().describe('The policy after the change; null if it was deleted.'),
  managed_by: z.string().nullable().describe('The source that manages the policy; null for a manual change.'),
  reason: why,
});

/** The `data` of each kind of event. Receivers must tolerate additional fields. */
export const EVENT_DATA = {
  rollout_created: z.object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    target_version: z.string().nullable().describe('The version that nodes are upgraded to; null if unknown.'),
    strategy: strategyField,
  }),
  rollout_started: rolloutStatusChange,
  rollout_resumed: rolloutStatusChange,
  rollout_paused: rolloutStatusChange,
  rollout_waiting_for_approval: nothing,
  rollout_completed: rolloutStatusChange,
  rollout_failed: rolloutStatusChange,
  rollout_canceled: rolloutStatusChange,
  rollback_initiated: rolloutStatusChange,
  rollback_completed: rolloutStatusChange,
  rollout_progress: z.object({
    total_nodes: count.describe('The number of nodes in the rollout, including skipped ones. 0 until it starts.'),
    succeeded_nodes: count.describe('The number of nodes whose status is `succeeded`.'),
    failed_nodes: count.describe(
      'The number of nodes that failed, including those rolled back after a failed upgrade.',
    ),
    pending_nodes: count.describe('The number of nodes that are waiting, in progress or in their health check.'),
    skipped_nodes: count.describe('The number of nodes that the rollout skipped.'),
  }),
  rollout_control_ordered: z.object({
    ...rollbackTerms,
    control: z.enum(ROLLOUT_CONTROLS).describe('The control that was requested.'),
    reason: why,
  }),
  rollout_plan_saved: z.object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    target_version: z.string().nullable().describe('The version that nodes would be upgraded to; null if unknown.'),
    reason: why,
  }),
  rollout_plan_started: z.object({ saved_by: z.string().describe('The actor who saved the plan.'), reason: why }),
  group_created: z.object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    failure_policy: failurePolicyField,
    desired_versions: z
      .record(z.string(), z.string())
      .describe('The target version of each component, keyed by `binary_name`.'),
  }),
  group_started: groupStatusChange,
  group_resumed: groupStatusChange,
  group_paused: groupStatusChange,
  group_completed: groupStatusChange,
  group_partial: groupStatusChange,
  group_failed: groupStatusChange,
  group_canceled: groupStatusChange,
  group_rollback_initiated: groupStatusChange,
  group_rolled_back: groupStatusChange,
  group_control_ordered: z.object({
    ...rollbackTerms,
    control: z.enum(ROLLOUT_GROUP_CONTROLS).describe('The control that was requested.'),
    component_index: z.number().int().nullable().describe('The component that it applies to; null if it names none.'),
    reason: z.string().nullable().describe('The reason that the operator gave; null if there was none.'),
  }),
  node_upgrade_started: attempt,
  node_upgrade_phase_changed: phaseChange,
  node_upgrade_completed: attempt,
  node_upgrade_skipped: attempt,
  node_upgrade_picked_up: z.object({ batch: count.describe('The batch that the late node was added to.') }),
  node_state_changed: z.object({
    from: z.enum(NODE_STATES).describe("The node's lifecycle state before the change."),
    to: z.enum(NODE_STATES).describe("The node's lifecycle state after the change."),
  }),
  node_added: z.object({
    name: z.string().describe('The name that the node was registered with.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    reason: why,
  }),
  join_token_issued: z.object({ expires_at: z.iso.datetime().describe('When the token expires.'), reason: why }),
  node_joined: z.object({
    hostname: z.string().describe('The host name that the agent reported.'),
    agent_version: z.string().describe('The version of the agent that joined.'),
    os: z.string().describe("The host's operating system, such as `linux`."),
    arch: z.string().describe("The host's CPU architecture, such as `amd64`."),
  }),
  node_agent_upgrade: z.object({
    status: z.string().describe("The status that the upgrade of the host's agent entered, such as `upgraded`."),
    version: z.string().describe('The version of the new agent.'),
    message: z.string().describe('Why it was left out or failed; otherwise empty.'),
  }),
  node_updated: z.object({
    name: z.string().describe('The name of the node after the change.'),
    previous_name: z.string().describe('Its name before the change.'),
    node_type: z.string().describe('Its type after the change.'),
    labels: z.record(z.string(), z.string()).describe('All its labels after the change.'),
    reason: why,
  }),
  node_moved_out: z.object({
    confirmed_by: z.enum(['host', 'operator']).describe('Who stated that the node no longer runs on its old host.'),
  }),
  node_approved: z.object({ reason: why }),
  node_removed: z.object({ name: z.string().describe('The name that the node had.'), reason: why }),
  node_version_named: z.object({
    binary_name: z.string().describe('The component, by its name in the chain profile.'),
    version: z.string().describe('The version that was recorded for the component.'),
    source: z.string().describe('Where the version came from, such as `operator`.'),
    reason: z.string().optional().describe('The reason that the operator gave. Absent if there was none.'),
  }),
  /** The hosts that claim to be the node, newest first. */
  node_quarantined: z.object({
    sessions: z
      .array(
        z.object({
          instance_nonce: z.string().describe('A value that the agent generates each time it starts.'),
          hostname: z.string().describe('The host name that the agent reported.'),
          boot_id: z.string().describe('The boot ID that the agent reported.'),
        }),
      )
      .describe('The hosts that claim to be the node, newest first.'),
  }),
  node_held: z.object({
    expires_at: z.iso.datetime().describe('When the hold expires.'),
    reason: z.string().describe('The reason that the operator gave.'),
  }),
  node_pinned: z.object({
    binary_name: z.string().describe('The component, by its name in the chain profile.'),
    version: z.string().describe('The version that the component is pinned to.'),
    expires_at: z.iso.datetime().nullable().describe('When the pin expires; null if it lasts until it is released.'),
    reason: z.string().describe('The reason that the operator gave.'),
  }),
  node_released: z.object({
    released: z.array(z.enum(['hold', 'pin'])).describe('What was removed from the node.'),
    reason: why,
  }),
  node_restart_requested: z.object({
    sentry: z.string().describe('The sentry whose upgrade had cut this node off.'),
  }),
  config_drift_overwritten: z.object({
    path: z.string().describe('Absolute path of the config file on the host.'),
    places: z.string().describe('The edited lines, such as `3-4, 10`. Empty if unknown.'),
    attempt_id: z.string().describe('The attempt whose backup contains the edited file.'),
    first_write: z
      .boolean()
      .optional()
      .describe('True if no upgrade had written the file before. `places` then compares it with the new content.'),
  }),
  ...INCIDENT_EVENT_DATA,
  api_key_created: z.object({
    name: z.string().describe('The name of the new key.'),
    scopes: z.array(keyScopeSchema).describe('The scopes that the key was created with.'),
    reason: why,
  }),
  api_key_confirmed: z.object({ name: z.string().describe('The key that now counts as a person of its own.') }),
  api_key_revoked: z.object({ name: z.string().describe('The name of the revoked key.') }),
  enrollment_token_created: z.object({
    expires_at: z.iso.datetime().describe('When the token expires.'),
    max_uses: z.number().int().nullable().describe('How many hosts may enroll with it; null for any number.'),
    requires_approval: z.boolean().describe('Whether its nodes must be approved before they can connect.'),
    reason: why,
  }),
  enrollment_token_revoked: z.object({ uses: z.number().int().describe('How many hosts had enrolled with it.') }),
  channel_stored: z.object({ name: z.string().describe('The notification channel that was added or replaced.') }),
  channel_removed: z.object({ name: z.string().describe('The notification channel that was removed.') }),
  scope_granted: z.object({
    subject: z.string().describe('The `sub` claim of the user.'),
    scope: scopeSchema.describe('The scope that was granted.'),
    reason: why,
  }),
  scope_revoked: z.object({
    subject: z.string().describe('The `sub` claim of the user.'),
    scope: scopeSchema.describe('The scope that was revoked.'),
  }),
  policy_created: policy,
  policy_changed: policy,
  policy_deleted: policy,
  rule_overridden: z.object({
    rule: z.string().describe('The overridden rule, such as `freeze/payout`.'),
    reason: z.string().describe('The reason that the operator gave.'),
    expires_at: z.iso.datetime().describe('When the override expires.'),
  }),
  chain_file_stored: z.object({
    chain_profile_id: z.string().describe('The chain that the file belongs to.'),
    file: z.string().describe('Path of the file, as in the config directory.'),
    content_hash: z.string().describe("Hash of the file's raw bytes, as `sha256:<hex>`."),
    reason: why,
  }),
  chain_removed: z.object({
    chain_profile_id: z.string().describe('The chain whose files were removed.'),
    files: z.array(z.string()).describe('Paths of the removed files.'),
    reason: why,
  }),
  ...UPCOMING_EVENT_DATA,
  ...UPLOAD_EVENT_DATA,
} as const satisfies Readonly<Record<EventKind, z.ZodType>>;

export type EventData = { readonly [Kind in EventKind]: z.infer<(typeof EVENT_DATA)[Kind]> };
