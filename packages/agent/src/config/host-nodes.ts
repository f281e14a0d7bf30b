import { hostname } from 'node:os';
import { AgentError } from '../errors/agent-error.ts';
import type { AgentConfig } from './agent-config.ts';
import { DEFAULT_NODE, stateDirOf } from './node-fields.ts';

/** The configuration of each node of the host, as if it were the only one. The top-level `components` come first. */
export function nodesOf({ nodes = [], ...host }: AgentConfig): AgentConfig[] {
  const named = nodes.map((entry) => ({
    ...host,
    state_dir: stateDirOf(host.state_dir, entry),
    components: entry.components,
    readiness: entry.readiness,
    node: { name: entry.name, hostStateDir: host.state_dir },
  }));
  return host.components.length === 0 ? named : [host, ...named];
}

/** What `--node` calls this node. */
export function nodeName({ node }: AgentConfig): string {
  return node?.name ?? DEFAULT_NODE;
}

/** The top-level `state_dir`, whichever node this is. */
export function hostStateDir({ node, state_dir }: AgentConfig): string {
  return node?.hostStateDir ?? state_dir;
}

/** The `host` label that the agent asks for. A file without `host` and `nodes` asks for none. */
export function hostLabel({ host, nodes = [] }: AgentConfig): string {
  return host ?? (nodes.length === 0 ? '' : hostname());
}

/**
 * The node with this name, or all nodes if there is no name.
 * @throws AgentError `unknown_component`
 */
export function selectNodes(config: AgentConfig, name: string | undefined): AgentConfig[] {
  const nodes = nodesOf(config);
  const selected = nodes.filter((node) => name === undefined || nodeName(node) === name);
  if (selected.length === 0) throw chooseNode(`there is no node "${name}"`, nodes);
  return selected;
}

/**
 * The one node that a command acts on. A component that only one node has is enough to select it.
 * @throws AgentError `unknown_component`
 */
export function selectNode(config: AgentConfig, name: string | undefined, binaryName?: string): AgentConfig {
  const nodes = selectNodes(config, name);
  const has = ({ components }: AgentConfig): boolean => components.some((one) => one.binary_name === binaryName);
  const fitting = nodes.length === 1 || binaryName === undefined ? nodes : nodes.filter(has);
  const [only] = fitting;
  if (only === undefined) {
    const known = new Set(nodes.flatMap(({ components }) => components.map(({ binary_name }) => binary_name)));
    const message = `there is no component "${binaryName}": name one of ${[...known].join(', ')}`;
    throw new AgentError('unknown_component', message);
  }
  if (fitting.length === 1) return only;
  throw chooseNode(`this host has several nodes${binaryName === undefined ? '' : ` with ${binaryName}`}`, fitting);
}

export function chooseNode(problem: string, nodes: readonly AgentConfig[]): AgentError {
  return new AgentError('unknown_component', `${problem}: pass --node with one of ${nodes.map(nodeName).join(', ')}`);
}
