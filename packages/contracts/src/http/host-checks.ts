import { z } from 'zod';
import { uuidSchema } from '../common/fields.ts';

const nodesSchema = z.array(
  z.object({
    node_id: uuidSchema.describe('The ID of the node.'),
    node_name: z.string().describe('The name that the node was registered with.'),
  }),
);

/** Why a host was not checked, with the message that the plan shows. */
export const UNCHECKED_MESSAGES = {
  offline: 'The agent is offline.',
  agent_outdated: 'The agent is too old to check a plan. Upgrade the agent.',
  busy: 'An upgrade or staging of this component is in progress on the host.',
  no_answer: 'The agent did not answer in time.',
  not_allowed: 'Hosts are asked about an upgrade without a manifest only for callers who may create rollouts.',
  invalid_request: 'The request does not describe an upgrade that a host could check.',
} as const;
export type UncheckedReason = keyof typeof UNCHECKED_MESSAGES;

/** What the hosts answered when they were asked about a plan. Nodes with the same answer are listed together. */
export const hostChecksSchema = z
  .object({
    passed: z.number().int().describe('The number of nodes whose host found no reason to refuse the upgrade.'),
    refusals: z
      .array(
        z.object({
          code: z.string().describe('The error code with which the upgrade would fail, such as `config_drift`.'),
          message: z.string().describe('What is wrong and how to fix it.'),
          nodes: nodesSchema.describe('The nodes that would refuse for this reason.'),
        }),
      )
      .describe('Why hosts would refuse the upgrade before the node is stopped. A node can have several reasons.'),
    notes: z
      .array(
        z.object({
          message: z.string().describe('What the operator should know.'),
          nodes: nodesSchema.describe('The nodes whose hosts reported it.'),
        }),
      )
      .describe('Findings that do not prevent the upgrade, such as another unit that runs the same file.'),
    unchecked: z
      .array(
        z.object({
          reason: z
            .enum(Object.keys(UNCHECKED_MESSAGES) as [UncheckedReason, ...UncheckedReason[]])
            .describe('Why the hosts were not checked. `busy` and `no_answer` hosts were asked; the others were not.'),
          message: z.string().describe('The reason in words.'),
          nodes: nodesSchema.describe('The nodes that were not checked for this reason.'),
        }),
      )
      .describe('The nodes of the plan about which nothing is known. They may still refuse.'),
  })
  .meta({ id: 'HostChecks' });
export type HostChecksView = z.infer<typeof hostChecksSchema>;
