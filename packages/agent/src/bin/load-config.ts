import type { AgentConfig } from '../config/agent-config.ts';

/**
 * Loads the agent's configuration. Like each subcommand's code, the parser is imported on demand, so that a supervisor
 * does not keep the gateway client in memory and local commands start quickly.
 * @throws AgentError `invalid_config`
 */
export async function loadConfig(path: string): Promise<AgentConfig> {
  const { loadAgentConfig } = await import('../config/agent-config.ts');
  return loadAgentConfig(path);
}

/**
 * Loads the configuration of the one node that a command acts on.
 * @throws AgentError `invalid_config` | `unknown_component`
 */
export async function loadNodeConfig({ config, node }: NodeFlags, binaryName?: string): Promise<AgentConfig> {
  const { selectNode } = await import('../config/host-nodes.ts');
  return selectNode(await loadConfig(config), node, binaryName);
}

export interface NodeFlags {
  readonly config: string;
  readonly node?: string;
}
