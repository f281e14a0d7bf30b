import { FAILURE_CLASSES } from '@hoodcloud/domain/attempt/failure-class';
import { STAGE_GOALS, STAGE_STATES } from '@hoodcloud/domain/fork/staging';
import { NODE_STATES } from '@hoodcloud/domain/state/node-state';
import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { ROLLOUT_DIRECTIONS } from '@hoodcloud/domain/state/rollout-status';
import { UPGRADE_PHASES } from '@hoodcloud/domain/state/upgrade-phase';
import { z } from 'zod';
import {
  idListSchema,
  pageQuerySchema,
  pageSchema,
  reasonSchema,
  timestampSchema,
  uuidSchema,
} from '../common/fields.ts';
import { missedTurnsSchema } from './signing.ts';

/** The progress of the agent's current command. */
export const commandProgressSchema = z.object({
  operation: z
    .enum(['UPGRADE', 'COMPENSATE', 'CONFIRM'])
    .describe('What the agent was asked to do: upgrade, roll back (`COMPENSATE`) or confirm a healthy upgrade.'),
  status: z.string().describe('How far the command has got in its delivery and execution.'),
  action_index: z
    .number()
    .int()
    .nullable()
    .describe('The position of the current step, starting at 0; null until the agent reports progress.'),
  action_name: z
    .string()
    .nullable()
    .describe('The current step, such as `stop_node`; null until the agent reports progress.'),
  progress_pct: z
    .number()
    .int()
    .nullable()
    .describe('The progress that the agent reported, in percent; null until it reports any.'),
  note: z.string().nullable().describe('A progress message, such as "downloaded 12 of 26 MB"; null if there is none.'),
  at: timestampSchema.nullable().describe('When progress was last reported; null if it has not been.'),
});

/** What a node has staged before its attempt. */
const stagedSchema = z.object({
  goal: z
    .enum(STAGE_GOALS)
    .nullable()
    .describe('The staging state that was last requested from the agent; null before the first request.'),
  state: z
    .enum(STAGE_STATES)
    .nullable()
    .describe(
      'The last known staging state; null if there is none yet. `armed` means that the agent ' +
        'swaps at the height without a command, and `activated` that it has done so.',
    ),
  error: z.string().nullable().describe('The error that the agent reported while staging; null if there is none.'),
  changed_at: timestampSchema.nullable().describe('When `state` was last set; null if it has not been.'),
});

export const rolloutNodeSchema = z
  .object({
    rollout_id: uuidSchema.describe('The ID of the rollout.'),
    node_id: uuidSchema.describe('The ID of the node.'),
    node_name: z.string().describe('The name that the node was registered with.'),
    node_state: z.enum(NODE_STATES).describe("The node's current lifecycle state."),
    online: z.boolean().describe("Whether the node's agent has sent a heartbeat recently."),
    height: z.number().int().nullable().describe('The block height that the node last reported; null if unknown.'),
    batch_index: z
      .number()
      .int()
      .describe("The node's batch, starting at 0; -1 if it was skipped when the rollout started."),
    late: z.boolean().describe('Whether the node was added because it joined or reconnected during the rollout.'),
    status: z.enum(NODE_UPGRADE_STATUSES).describe('The status of the node in this rollout.'),
    status_reason: reasonSchema.nullable().describe('Why it has this status; null if no reason was recorded.'),
    upgrade_phase: z
      .enum(UPGRADE_PHASES)
      .nullable()
      .describe('The last phase that its attempt reached; null if it reached none.'),
    phase_changed_at: timestampSchema.nullable().describe('When the phase last changed; null before the first phase.'),
    attempt_count: z.number().int().describe('How many attempts were started on the node in this rollout.'),
    attempt_direction: z.enum(ROLLOUT_DIRECTIONS).describe('Whether the latest attempt is an upgrade or a rollback.'),
    previous_version: z
      .string()
      .nullable()
      .describe('The version before the upgrade, which a rollback restores; null if unknown.'),
    previous_binary_url: z.string().nullable().describe('Download URL of the previous version; null if unknown.'),
    previous_checksum: z.string().nullable().describe('Checksum of the previous version; null if unknown.'),
    installed_checksum: z
      .string()
      .nullable()
      .describe('Checksum of the installed binary or image after the attempt; null until it is reported.'),
    running_checksum: z
      .string()
      .nullable()
      .describe('Checksum of the running binary or image after the attempt; null until it is reported.'),
    current_checksum: z
      .string()
      .nullable()
      .describe('Checksum of what the host runs according to its last heartbeat; null if unknown.'),
    command: commandProgressSchema
      .nullable()
      .describe("The progress of the agent's current command; null if there is none."),
    staged: stagedSchema
      .nullable()
      .describe('The progress of staging on the node; null if the rollout does not stage.'),
    health_reasons: z
      .array(reasonSchema)
      .describe('What the current or last health check found or is still waiting for.'),
    why: z.array(reasonSchema).describe('The reasons for its current state, most important first. Never empty.'),
    error_message: z.string().nullable().describe('What went wrong in the attempt; null if there was no error.'),
    failure_class: z
      .enum(FAILURE_CLASSES)
      .nullable()
      .describe(
        'What the failure points to: the artifact, the node, the infrastructure, or ' +
          'the state left by a failed rollback. Null if the node did not fail.',
      ),
    late_result: z
      .unknown()
      .describe('A result that arrived after the attempt had finished, if any. It is shown but never applied.'),
    left_stopped: z.boolean().describe('Whether the node was already stopped before the upgrade and was left stopped.'),
    started_at: timestampSchema.nullable().describe('When it started; null if it has not.'),
    ended_at: timestampSchema.nullable().describe('When it finished; null if it has not.'),
    duration_ms: z
      .number()
      .int()
      .nullable()
      .describe('How long the attempt took, in milliseconds; null until it finishes.'),
    missed: missedTurnsSchema,
    watched_until: timestampSchema
      .nullable()
      .optional()
      .describe('It is watched after its health check until then, and while the rollout runs; null if it is not.'),
    regression: reasonSchema
      .nullable()
      .optional()
      .describe('What went wrong after it passed its health check; null if nothing did.'),
    problem: reasonSchema
      .nullable()
      .optional()
      .describe(
        'What is wrong now with a node that has succeeded and is still watched, or that was left stopped and has been started since. The release need not be the cause.',
      ),
    downtime_ms: z
      .number()
      .int()
      .nullable()
      .describe(
        'The time from the stop until the process started, in milliseconds, without the time until it served again; null if the agent has not reported it. For an upgrade that was undone, the time from its stop until the previous version started.',
      ),
  })
  .meta({ id: 'RolloutNode' });
export type RolloutNodeView = z.infer<typeof rolloutNodeSchema>;

export const rolloutNodeListQuerySchema = pageQuerySchema.extend({
  status: z.enum(NODE_UPGRADE_STATUSES).optional().describe('Return only nodes with this status.'),
  node_id: idListSchema.optional().describe('Return only these nodes, given as up to 100 comma-separated IDs.'),
  name: z.string().max(100).optional().describe('Return only nodes whose name contains this text, ignoring case.'),
  batch: z.coerce
    .number()
    .int()
    .min(-1)
    .max(1_000_000)
    .optional()
    .describe('Return only nodes of this batch; -1 selects the nodes skipped at the start.'),
});
export type RolloutNodeListQuery = z.infer<typeof rolloutNodeListQuerySchema>;
export const rolloutNodePageSchema = pageSchema(rolloutNodeSchema);

/** The batches of a rollout, merged into ranges so that the response stays small for any number of nodes. */
export const rolloutBatchesSchema = z
  .object({
    items: z
      .array(
        z.object({
          first_batch: z.number().int().describe('The index of the first batch in the range.'),
          last_batch: z.number().int().describe('The index of the last batch in the range, inclusive.'),
          nodes: z.number().int().describe('The number of nodes in the range.'),
          counts: z
            .array(
              z.object({
                status: z.enum(NODE_UPGRADE_STATUSES).describe('The node status that is counted.'),
                nodes: z.number().int().describe('The number of nodes with this status.'),
              }),
            )
            .describe("The range's node counts by status."),
        }),
      )
      .describe(
        'The batches in order, with batch -1 (nodes skipped at the start) last. Adjacent batches ' +
          'of equal size whose nodes all have the same status are merged into one range.',
      ),
  })
  .meta({ id: 'RolloutBatches' });
export type RolloutBatchesView = z.infer<typeof rolloutBatchesSchema>;

export const rolloutNodeParamsSchema = z.object({
  id: uuidSchema.describe('The ID of the rollout.'),
  nodeId: uuidSchema.describe('The ID of a node in that rollout.'),
});

/** Last lines of the failed version's log. */
export const rolloutNodeLogsSchema = z.object({
  node_id: uuidSchema.describe('The ID of the node.'),
  node_name: z.string().describe('The name that the node was registered with.'),
  lines: z.array(z.string()).describe('The last log lines of the version that failed. Empty if none were kept.'),
});
export type RolloutNodeLogs = z.infer<typeof rolloutNodeLogsSchema>;
