import { FORK_PROBLEMS, FORK_STAGES, type ForkProblem } from '@hoodcloud/domain/fork/fork-readiness';
import { FORK_VERDICTS } from '@hoodcloud/domain/fork/fork-verdict';
import { NODE_UPGRADE_STATUSES } from '@hoodcloud/domain/state/node-upgrade-status';
import { z } from 'zod';
import { timestampSchema, uuidSchema } from '../common/fields.ts';
import { conditionSchema } from './conditions.ts';

/** An upgrade that the old binary cannot pass. */
export const forkSchema = z
  .object({
    height: z.number().int().describe('The block height of the fork, as announced.'),
    plan: z.string().nullable().describe('The name of the governance plan; null for a halt height.'),
  })
  .meta({ id: 'Fork' });

const stageSchema = z
  .enum(FORK_STAGES)
  .describe(
    '`waiting`: nothing is prepared. `staged`: the release is on the host. `armed`: the agent swaps by itself. ' +
      '`halted`: the old binary has stopped. `swapped`: the node has the new binary.',
  );

const counts = {
  ready: z.number().int().describe('The number of those nodes that are ready.'),
  total: z.number().int().describe('The number of nodes that need the upgrade, in the rollout or not.'),
};

/** Where a rollout's fork stands. */
export const forkProgressSchema = z
  .object({
    ...forkSchema.shape,
    phase: z
      .enum(['before', 'halted', 'after'])
      .describe('Whether the chain is before the fork, has halted for it, or has continued after it.'),
    chain_height: z
      .number()
      .int()
      .nullable()
      .describe('The height that the nodes or their reference endpoints agree on; null if unknown.'),
    expected_at: timestampSchema
      .nullable()
      .describe('When the chain should reach the height at its observed block rate; null if unknown or reached.'),
    verdict: z
      .object({
        code: z
          .enum(FORK_VERDICTS)
          .describe(
            'Before the height, `ready` or `not_ready`. Then `swapping` while a node is not swapped, is starting ' +
              'or is behind the chain; `own_nodes_broken` if a node of the chain has a problem; `others_late` if ' +
              'none has and at most two thirds of the voting power is back; `quorum_back` if more is; `unknown` if ' +
              'the nodes may be cut off, disagree or report no votes; and finally `continued`.',
          ),
        severity: z.enum(['info', 'warning', 'critical']).describe('How urgently an operator should look.'),
        sentence: z.string().describe('The verdict for people. Its wording may change.'),
      })
      .describe("Whether the fork waits for the rollout's own nodes or for the other validators."),
    voting_power: z
      .object({
        share: z.number().describe('The share of the voting power that has voted, from 0 to 1.'),
        quorum: z.boolean().describe('Whether that is more than two thirds.'),
        height: z.number().int().describe('The block that is being voted on.'),
        round: z.number().int().describe('The consensus round, starting at 0.'),
        seen_by: z.string().describe('The name of the node that reported the votes.'),
      })
      .nullable()
      .describe(
        "The voting power that is back, from a swapped CometBFT node's `consensus_state`. A validator that " +
          'stops after its vote counts until the next one is due. Null if unknown, and unless the chain is halted.',
      ),
    readiness: z
      .object({
        all_ready: z.boolean().describe('Whether there are nodes and every one of them is ready.'),
        ...counts,
        node_types: z
          .array(z.object({ node_type: z.string().describe('The node type.'), ...counts }))
          .describe('The same counts for each node type, by name.'),
      })
      .describe(
        'Counts every node of the chain that runs the component or has not reported its components yet. Before the ' +
          'height, a ready node will swap. While the chain is halted, it has swapped. Afterwards, it has crossed. ' +
          'A stopped standby that is armed counts as ready throughout.',
      ),
    stages: z
      .array(z.object({ stage: stageSchema, nodes: z.number().int().describe('The number of nodes at this stage.') }))
      .describe('Every stage in order, with its number of nodes. It counts the same nodes as `readiness`.'),
    nodes: z
      .array(
        z.object({
          node_id: uuidSchema.describe('The ID of the node.'),
          node_name: z.string().describe('The name that the node was registered with.'),
          node_type: z.string().describe('The type of the node.'),
          status: z
            .enum(NODE_UPGRADE_STATUSES)
            .nullable()
            .describe("The node's status in its client's rollout for this height; null if none covers it."),
          version: z.string().nullable().describe('The version that the node runs; null if unknown.'),
          height: z.number().int().nullable().describe('The last height that the node reported; null if none.'),
          ready: z.boolean().describe('Whether the node is ready, as `readiness` defines it.'),
          sentence: z.string().describe("The node's state for people. Its wording may change."),
          detail: z.string().nullable().describe('More on why it is not ready, such as an error; null if nothing.'),
          conditions: z.array(conditionSchema).describe('Its `ForkReady` condition, which is true if it is `ready`.'),
          stage: stageSchema,
          problem: z
            .enum(Object.keys(FORK_PROBLEMS) as ForkProblem[])
            .nullable()
            .describe('What is wrong with the node; null if nothing is known to be.'),
        }),
      )
      .describe('At most 1,000 nodes: first those with a problem, then the others that are not ready.'),
  })
  .meta({ id: 'ForkProgress' });
export type ForkProgress = z.infer<typeof forkProgressSchema>;
