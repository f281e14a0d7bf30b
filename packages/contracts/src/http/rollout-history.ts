import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { UPGRADE_PHASES } from '@hoodcloud/domain/state/upgrade-phase';
import { z } from 'zod';
import { pageQuerySchema, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';

export const rolloutTimelineQuerySchema = pageQuerySchema.extend({
  order: z
    .enum(['first', 'latest', 'downtime'])
    .default('first')
    .describe('The nodes that started `first` (the default), the `latest`, or those with the longest `downtime`.'),
  name: z.string().max(100).optional().describe('Return only nodes whose name contains this text, ignoring case.'),
});
export type RolloutTimelineQuery = z.infer<typeof rolloutTimelineQuerySchema>;

const nodeTimelineSchema = z.object({
  node_id: uuidSchema.describe('The ID of the node.'),
  node_name: z.string().describe('The name that the node was registered with.'),
  batch_index: z.number().int().describe("The node's batch, starting at 0."),
  status: z.enum(NODE_UPGRADE_STATUSES).describe('The status of the node in this rollout.'),
  started_at: timestampSchema.describe('When its latest attempt started.'),
  ended_at: timestampSchema.nullable().describe('When that attempt finished; null if it has not.'),
  downtime_ms: z
    .number()
    .int()
    .nullable()
    .describe('How long the node was not running, in milliseconds; null if the agent has not reported it.'),
  phases: z
    .array(
      z.object({
        phase: z.enum(UPGRADE_PHASES).describe('The phase that the attempt entered.'),
        at: timestampSchema.describe('When the control plane recorded it. It lasts until the next one.'),
      }),
    )
    .describe(
      'The phases of the latest attempt, in order. Empty once its events have expired. A swap that the agent ' +
        'makes by itself at a fork comes before the attempt, so only its downtime is known.',
    ),
});
export type NodeTimeline = z.infer<typeof nodeTimelineSchema>;

export const rolloutTimelineSchema = pageSchema(nodeTimelineSchema)
  .extend({
    started_nodes: z.number().int().describe('The number of nodes of the rollout that have started an attempt.'),
    downtime: z
      .object({
        median_ms: z.number().int().describe('The median, in milliseconds.'),
        longest_ms: z.number().int().describe('The longest, in milliseconds.'),
      })
      .nullable()
      .describe('The downtime over all nodes of the rollout; null until one has reported it.'),
  })
  .meta({ id: 'RolloutTimeline' });
export type RolloutTimeline = z.infer<typeof rolloutTimelineSchema>;

const valuesSchema = z.array(z.number().nullable());
const beforeAndAfterSchema = z.object({
  before: z.number().nullable().describe("Before each node's own attempt; null without heartbeats."),
  after: z.number().nullable().describe("After each node's own attempt; null without heartbeats."),
});

export const rolloutMetricsSchema = z
  .object({
    times: z
      .array(timestampSchema)
      .describe('The end of each interval, at most 120. Empty until the first node has started.'),
    series: z
      .array(
        z.object({
          group: z
            .enum(['first_batch', 'rest'])
            .describe('The first batch, which holds the canaries if there are any, or all other batches.'),
          nodes: z.number().int().describe('The number of nodes in the group.'),
          sampled_nodes: z.number().int().describe('How many of them were read: at most 12, spread over the batches.'),
          started_at: timestampSchema.nullable().describe("When the group's first node started; null if none has."),
          height: valuesSchema.describe('The median block height for each of `times`; null where none was reported.'),
          peers: valuesSchema.describe('The median number of peers for each of `times`; null where none was reported.'),
          blocks_per_minute: beforeAndAfterSchema.describe("The median of the nodes' block rates."),
          median_peers: beforeAndAfterSchema.describe('The median number of peers.'),
        }),
      )
      .describe('One entry for each group that has nodes.'),
    memory: z
      .array(
        z.object({
          node_type: z.string().describe('The type of the nodes, since types differ in how much memory they need.'),
          group: z
            .enum(['upgraded', 'unchanged'])
            .describe(
              'Nodes that still run what this rollout installed, or that no rollout has changed since it began.',
            ),
          nodes: z.number().int().describe('The number of online nodes in the group.'),
          sampled_nodes: z.number().int().describe('How many of them were read: at most 12.'),
          before_bytes: z.number().nullable().describe('The median before the first attempt; null without heartbeats.'),
          now_bytes: z.number().describe('The median now.'),
        }),
      )
      .optional()
      .describe("The component's resident memory, for each group that reports it. No decision depends on it."),
  })
  .meta({ id: 'RolloutMetrics' });
export type RolloutMetrics = z.infer<typeof rolloutMetricsSchema>;
