import { create } from '@bufbuild/protobuf';
import { ArtifactKind, type NodeToEnroll, NodeToEnrollSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import type { AgentConfig, ComponentConfig } from '../../config/agent-config.ts';
import { nodeName } from '../../config/host-nodes.ts';
import type { ComponentEntry, DiscoveredNode, Discovery } from '../../discovery/rules/findings.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { isOwnComponent } from '../../self-upgrade/own-component.ts';
import { formerNodeId } from '../../state/agent-credential.ts';
import { mayPrepare } from '../observe-mode.ts';

export interface NamingFlags {
  /** The name to register. Default: the host name. */
  readonly name?: string | undefined;
  /** For a node of an existing agent.yaml that discovery does not recognize. */
  readonly chain?: string | undefined;
  readonly nodeType?: string | undefined;
}

/** A node of agent.yaml, and what the control plane should be told about it. */
export interface PlannedNode {
  readonly config: AgentConfig;
  readonly request: NodeToEnroll;
}

/** Identifies a component's service, the same way for agent.yaml and for discovery. */
function serviceOf({ runtime }: ComponentConfig | ComponentEntry): string | null {
  if (runtime.type === 'systemd') return `unit ${runtime.unit.replace(/\.service$/, '')} of ${runtime.user ?? 'root'}`;
  return runtime.type === 'docker' ? `container ${runtime.container}` : null;
}

/**
 * Finds the chain, presets and versions of a node of agent.yaml by its services. The file's component names are kept.
 * @throws AgentError `not_agreed` if its chain is unknown
 */
export function planNode(
  config: AgentConfig,
  discovery: Discovery,
  host: { readonly hostname: string; readonly hasSeveralNodes: boolean },
  flags: NamingFlags,
): PlannedNode {
  const components = config.components.filter((component) => !isOwnComponent(component));
  const matchIn = (node: DiscoveredNode, component: ComponentConfig) =>
    node.components.find((one) => serviceOf(one.config) === (serviceOf(component) ?? ''));
  const found = discovery.nodes.find((node) => components.some((component) => matchIn(node, component)));
  const chainId = found?.chainId ?? flags.chain;
  if (chainId === undefined) {
    const names = config.components.map(({ binary_name }) => binary_name).join(', ');
    throw new AgentError('not_agreed', `the chain of ${names} in agent.yaml could not be determined: pass --chain ID`);
  }
  const base = flags.name ?? registrable(host.hostname);
  return {
    config,
    request: create(NodeToEnrollSchema, {
      localName: nodeName(config),
      name: host.hasSeveralNodes ? `${base}-${config.node?.name ?? chainId}`.slice(0, 100) : base,
      exactName: flags.name !== undefined,
      chainId,
      nodeType: found?.nodeType ?? flags.nodeType ?? 'full',
      components: components.map((component) => {
        const match = found && matchIn(found, component);
        return {
          binaryName: component.binary_name,
          preset: match?.preset ?? '',
          ...(match?.health && { health: match.health }),
          version: (match?.version ?? '').slice(0, 50),
          artifactKind: component.runtime.type === 'docker' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
        };
      }),
    }),
  };
}

/** The host name without its domain, in the characters that a node's name allows. */
function registrable(hostname: string): string {
  const [first = ''] = hostname.split('.');
  return first.replace(/[^A-Za-z0-9_-]/g, '-').replace(/^[_-]+/, '') || 'node';
}

/** Prepares a node before the token is used, and adds the checksums that its discovered versions belong to. */
export async function prepared({ config, request }: PlannedNode): Promise<PlannedNode['request']> {
  const shared = sharedByAdapters();
  const checksums = new Map<string, string>();
  for (const component of config.components) {
    const adapter = adapterFor(config, component, shared);
    if (mayPrepare(config, component)) await adapter.prepare();
    const { runningChecksum, installedChecksum } = await adapter.status();
    // Discovery may have asked either file for its version, so it counts only if they are the same.
    if (installedChecksum !== null && (runningChecksum ?? installedChecksum) === installedChecksum) {
      checksums.set(component.binary_name, installedChecksum);
    }
  }
  const components = request.components.map((one) => ({ ...one, checksum: checksums.get(one.binaryName) ?? '' }));
  return { ...request, components, formerNodeId: await formerNodeId(config.state_dir) };
}
