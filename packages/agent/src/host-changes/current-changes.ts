import { join } from 'node:path';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { nodesOf } from '../config/host-nodes.ts';
import { readTextIfThere } from '../host/read-if-there.ts';
import { compareHost } from './compare-host.ts';
import type { Difference, HostChanges } from './host-change.ts';
import { readHost } from './read-host.ts';

/** Lists the services that the operator has left out. It is not part of agent.yaml, which earlier agents must still read. */
export function skippedFile({ state_dir }: AgentConfig): string {
  return join(state_dir, 'skipped-services');
}

export async function skippedServices(config: AgentConfig): Promise<string[]> {
  return ((await readTextIfThere(skippedFile(config))) ?? '').split('\n').filter((line) => line !== '');
}

/** How this host differs from its whole configuration now. */
export async function changesOfHost(config: AgentConfig): Promise<HostChanges> {
  const nodes = nodesOf(config);
  const host = await readHost(
    nodes.flatMap(({ components }) => components),
    'all',
  );
  return compareHost(nodes, host, { skip: await skippedServices(config) });
}

/** How one component's services differ from its configuration now. */
export async function changesOfComponent(
  node: AgentConfig,
  component: ComponentConfig,
): Promise<readonly Difference[]> {
  const components = [component];
  return (await compareHost([{ ...node, components }], await readHost(components, 'configured'))).changed;
}
