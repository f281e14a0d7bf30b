import { parseAgentConfig } from '../config/agent-config.ts';
import { agentYamlText } from '../discovery/agent-yaml.ts';
import type { DiscoveredComponent, Discovery } from '../discovery/rules/findings.ts';

/**
 * One line for each node, component and question. Checks on the way that the agent accepts the file for these nodes.
 * @throws AgentError `invalid_config`
 */
export function summaryOf(discovery: Discovery): string[] {
  const { nodes, questions } = discovery;
  const base = { control_plane: { address: 'gateway:9090' }, state_dir: '/var/lib/hoodcloud' };
  if (nodes.length > 0) parseAgentConfig('agent.yaml', agentYamlText(discovery, base));
  return [
    ...nodes.flatMap(({ chainId, nodeType, components }) => [`${chainId} ${nodeType}`, ...components.map(lineOf)]),
    ...questions.map(({ id, choices }) => `${choices?.length === 1 ? 'refuses' : 'asks'} ${id}`),
  ];
}

function lineOf({ name, preset, services, config }: DiscoveredComponent): string {
  const urls = [...Object.values(config.endpoints ?? {}).map(({ url }) => url), config.metrics_url];
  const words = [services.map((one) => one.name).join('+'), config.install_path, config.data_dir, ...urls];
  return `- ${name} (${preset}) ${words.filter(Boolean).join(' ').replaceAll('http://127.0.0.1', '')}`;
}
