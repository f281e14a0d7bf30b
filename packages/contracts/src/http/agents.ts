import { AGENT_UPGRADE_STATUSES } from '@hoodcloud/domain/node/agent-upgrade';
import { z } from 'zod';

const agentSchema = z.object({
  host: z.string().describe('The host name that the agent reported. Untrusted text.'),
  nodes: z.array(z.string()).describe('The names of the nodes that it serves.'),
  platform: z.string().nullable().describe('Such as `linux/amd64`; null if unknown.'),
  online: z.boolean().describe('Whether it is connected and sends heartbeats.'),
  version: z.string().nullable().describe('The release that it runs; null if unknown.'),
  shipped_version: z.string().nullable().describe('The release that the server has for its platform, or null.'),
  outdated: z.boolean().describe('Whether the server has a newer release, or another build of the same one.'),
  upgrade: z
    .object({
      status: z
        .enum(AGENT_UPGRADE_STATUSES)
        .describe('How far it is. `manual`: run a join command with `--upgrade-agent` on the host.'),
      message: z.string().describe('What it waits for, or what went wrong. Untrusted text; may be empty.'),
    })
    .nullable()
    .describe('Its part in the latest upgrade of the agents; null if it had none.'),
});
export type AgentView = z.infer<typeof agentSchema>;

export const agentListSchema = z
  .object({ items: z.array(agentSchema).describe('One agent for each host.') })
  .meta({ id: 'AgentList' });
export type AgentList = z.infer<typeof agentListSchema>;

export const upgradeAgentsSchema = z.strictObject({
  hosts: z
    .array(z.string().min(1).max(255))
    .max(1000)
    .optional()
    .describe('Only these hosts, each by its name or that of one of its nodes. Absent or empty: all hosts.'),
});
