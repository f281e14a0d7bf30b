import { MAX_LOG_LINES } from '@hoodcloud/domain/node/log-limits';
import { z } from 'zod';
import { timestampSchema } from '../common/fields.ts';

const binaryName = z.string().describe('The component, by its name in the chain profile.');
const values = z.array(z.number().nullable());

export const nodeMetricsQuerySchema = z.object({
  minutes: z.coerce.number().int().min(1).max(10_080).default(60).describe('How far to look back. Default: 60.'),
});

export const nodeMetricsSchema = z
  .object({
    times: z
      .array(timestampSchema)
      .describe('The end of each interval, at most 120. Its last heartbeat gives the values.'),
    height: values.describe('The block height for each of `times`; null where none was reported.'),
    lag_blocks: values.describe('How many blocks the node was behind its chain; null where that is unknown.'),
    components: z
      .array(
        z.object({
          binary_name: binaryName,
          peers: values.describe('The number of peers for each of `times`; null where none was reported.'),
          memory_bytes: values.describe('The resident memory for each of `times`; null where none was reported.'),
        }),
      )
      .describe('The components that reported in this time.'),
  })
  .meta({ id: 'NodeMetrics' });
export type NodeMetrics = z.infer<typeof nodeMetricsSchema>;

export const nodeLogsQuerySchema = z.object({
  binary_name: z.string().max(100).optional().describe('Read only the log of this component.'),
  lines: z.coerce
    .number()
    .int()
    .min(1)
    .max(MAX_LOG_LINES)
    .default(50)
    .describe('How many lines of each log to return at most. Default: 50.'),
});
export type NodeLogsQuery = z.infer<typeof nodeLogsQuerySchema>;

export const nodeLogsSchema = z
  .object({
    items: z
      .array(
        z.object({
          binary_name: binaryName,
          lines: z.array(z.string()).describe('The last lines, oldest first. Plain text that outsiders can influence.'),
          unavailable: z
            .object({
              code: z.enum(['offline', 'agent_outdated', 'no_answer', 'read_failed']).describe('The kind of cause.'),
              message: z.string().describe('The cause, and what to do about it.'),
            })
            .nullable()
            .describe('Why the log could not be read; null if it was.'),
        }),
      )
      .describe('One entry for each component. Empty if the agent has never reported any.'),
  })
  .meta({ id: 'NodeLogs' });
export type NodeLogs = z.infer<typeof nodeLogsSchema>;
