import { FORK_GAPS } from '@hoodcloud/domain/timed-fork/node-standing';
import { z } from 'zod';

/** What the calendar knows of a fork by time besides its time. */
export const timedForkSchema = z.object({
  only_node: z
    .object({
      id: z.uuid().describe('The ID of the node.'),
      name: z.string().describe('The name of the node.'),
    })
    .nullable()
    .describe('The only node that has named the fork, in which case nothing confirms it; null if several have.'),
  not_ready: z
    .array(
      z.object({
        node_id: z.uuid().describe('The ID of the node.'),
        node_name: z.string().describe('The name of the node.'),
        status: z
          .enum(FORK_GAPS)
          .describe(
            '`unaware`: it knows no next fork. `differs`: it has another time or other parameters. `unknown`: there ' +
              'is no telling. `missed`: the time has passed and it is on other rules.',
          ),
        reason: z.string().describe('Which of its clients is not ready, and why. It may quote untrusted text.'),
      }),
    )
    .describe('The nodes that do not know the fork or, after its time, do not follow it. Worst first.'),
});
