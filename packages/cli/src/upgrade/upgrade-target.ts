import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainView } from '@hoodcloud/contracts/http/chains';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { ReleaseSettingsView } from '@hoodcloud/contracts/http/stored-manifests';
import { inUpgradeOrder } from '@hoodcloud/domain/node/node-types';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { ArtifactTaker } from '@hoodcloud/domain/release/artifact-kind';
import { isSameVersion } from '@hoodcloud/domain/release/find/version-scheme';
import type { ApiClient } from '../api/api-client.ts';
import { allPages } from '../api/api-client.ts';
import { resolveNodeId } from '../api/resolve-id.ts';
import type { CommandIo } from '../command/command-io.ts';
import { choose } from '../command/questions.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { typesOfFlag } from '../rollouts/rollout-request.ts';
import type { UpgradeFlags } from './upgrade-flags.ts';

/** What an upgrade changes: one component, on the nodes of some or all types. */
export interface UpgradeTarget {
  readonly chain: ChainView;
  readonly binary: string;
  /** In the order in which they are upgraded. */
  readonly nodeTypes: readonly string[];
  /** The `node_type` of a manifest for them; null if there are several. */
  readonly nodeType: string | null;
  /** The types that have the component and that `--type` leaves out. */
  readonly otherTypes: readonly string[];
  readonly nodes: readonly NodeView[];
  /** The nodes that `--platform` leaves in, and what each takes. */
  readonly takers: readonly (ArtifactTaker & { readonly name: string })[];
  /** The names of the chain's nodes that do not have the component. */
  readonly withOtherClients: readonly string[];
  readonly settings: ReleaseSettingsView;
}

const distinct = (values: readonly string[]): string[] => [...new Set(values)].sort();

/** Takes the component from the flags or the fleet, and asks if that leaves a choice. The default is every node type. */
export async function findTarget(
  io: CommandIo,
  api: ApiClient,
  id: string,
  flags: UpgradeFlags,
): Promise<UpgradeTarget> {
  const chain = await findChain(api, id);
  const joined = (await settledNodes(io, api, id)).filter(({ components }) => components.length > 0);
  const has = (node: NodeView, name: string): boolean =>
    node.components.some(({ binary_name }) => binary_name === name);
  const ids = flags.node && (await Promise.all(flags.node.map((name) => resolveNodeId(api, name))));
  const considered = joined.filter((node) => ids?.includes(node.id) ?? true);
  const running = chain.binaries.map(({ name }) => name).filter((name) => considered.some((node) => has(node, name)));
  requireListed(chain, considered, flags.component, running);
  if (running.length === 0) {
    throw new CliError(`No ${ids ? 'named ' : ''}node of ${id} has joined with a component of its profile.`, {
      details: chain.problems,
      next: `hoodctl node list --chain ${id}`,
    });
  }
  const clients = running.filter((name) => name !== AGENT_BINARY_NAME);
  const binary =
    among(flags.component, running, `No node of ${id} has the component`) ??
    (await choose(io, `${id} has several components:`, clients.length > 0 ? clients : running, '--component'));
  const types = distinct(considered.filter((node) => has(node, binary)).map(({ node_type }) => node_type));
  const listed = flags.type === undefined ? null : typesOfFlag(flags.type);
  for (const type of listed ?? []) among(type, types, `No node with ${binary} has the type`);
  const nodeTypes = inUpgradeOrder(listed ?? types, listed);
  const nodes = considered.filter((node) => has(node, binary) && nodeTypes.includes(node.node_type));
  const present = distinct(nodes.flatMap(({ platform }) => platform ?? []));
  for (const platform of flags.platform ?? []) among(platform, present, 'No node has the platform');
  return {
    chain,
    binary,
    nodeTypes,
    nodeType: nodeTypes.length === 1 ? (nodeTypes[0] ?? null) : null,
    otherTypes: types.filter((type) => !nodeTypes.includes(type)),
    nodes,
    takers: nodes
      .filter(({ platform }) => flags.platform?.includes(platform ?? '') ?? true)
      .map(({ name, platform, components }) => ({
        name,
        platform,
        artifactKind: components.find(({ binary_name }) => binary_name === binary)?.artifact_kind,
      })),
    withOtherClients: considered.filter((node) => !has(node, binary)).map(({ name }) => name),
    settings: await api.get<ReleaseSettingsView>(PATHS.releaseSettings(id, binary)),
  };
}

/** A client that joined before profiles grew by themselves, or that has no preset, is missing from the profile. */
function requireListed(
  chain: ChainView,
  nodes: readonly NodeView[],
  wanted: string | undefined,
  listed: readonly string[],
): void {
  const names = nodes.flatMap(({ components }) => components.map(({ binary_name }) => binary_name));
  const unlisted = names.filter((name) => name !== AGENT_BINARY_NAME && !listed.includes(name));
  const name = wanted ?? (listed.length === 0 ? unlisted[0] : undefined);
  if (name === undefined || !unlisted.includes(name) || chain.binaries.length === 0) return;
  throw new CliError(`Nodes of ${chain.chain_profile_id} run ${name}, but its profile does not list that client yet.`, {
    next: `hoodctl chain add-client ${chain.chain_profile_id} ${name}`,
  });
}

/** Node names for a message. */
export function someNames(names: readonly string[]): string {
  return names.length > 10 ? `${names.slice(0, 10).join(', ')} and ${names.length - 10} more` : names.join(', ');
}

const FIRST_REPORT_MS = 60_000;
const POLL_MS = 500;

/** The chain's nodes. One that has only just joined is waited for, since the plan would skip it until it reports. */
async function settledNodes(io: CommandIo, api: ApiClient, id: string): Promise<NodeView[]> {
  const { now, interrupted } = io.context;
  const deadline = now().getTime() + FIRST_REPORT_MS;
  const isJoining = ({ joined_at, last_heartbeat_at, components, state }: NodeView): boolean =>
    now().getTime() - Date.parse(joined_at ?? '') < FIRST_REPORT_MS &&
    (last_heartbeat_at === null || components.length === 0 || state === 'provisioning');
  for (let polls = 0; ; polls += 1) {
    const nodes = await allPages<NodeView>(api, PATHS.nodes, { chain_profile_id: id });
    const joining = nodes.filter(isJoining).map(({ name }) => name);
    if (joining.length === 0 || now().getTime() > deadline) return nodes;
    if (polls === 0) io.remark(`Waiting for the first report of ${joining.slice(0, 5).join(', ')}`);
    await sleep(POLL_MS, undefined, { signal: interrupted });
  }
}

export async function findChain(api: ApiClient, id: string): Promise<ChainView> {
  const { items } = await api.get<{ items: ChainView[] }>(PATHS.chains);
  const chain = items.find(({ chain_profile_id }) => chain_profile_id === id);
  if (chain) return chain;
  const known = items.map(({ chain_profile_id }) => chain_profile_id).join(', ');
  throw new CliError(`There is no chain ${id}.${known === '' ? '' : ` The chains are ${known}.`}`, {
    next: known === '' ? 'add a host: hoodctl join-command' : 'hoodctl chain list',
  });
}

function among(given: string | undefined, known: readonly string[], refusal: string): string | undefined {
  if (given === undefined || known.includes(given)) return given;
  throw new UsageError(`${refusal} ${given}.`, { next: `use one of ${known.join(', ')}` });
}

/** The versions that the target's nodes run; null for an unknown one. */
export function runningVersions({ nodes, binary }: UpgradeTarget): (string | null)[] {
  const versionOf = ({ components }: NodeView): string | null =>
    components.find(({ binary_name }) => binary_name === binary)?.binary_version ?? null;
  return [...new Set(nodes.map(versionOf))];
}

/** The node types on which some node does not run the version yet. */
export function typesBehind(target: UpgradeTarget, version: string): string[] {
  const { nodes, nodeTypes, binary } = target;
  const behind = nodes.filter(({ components }) => {
    const component = components.find(({ binary_name }) => binary_name === binary);
    return component?.drift !== null || !isSameRelease(target, component.binary_version ?? '', version);
  });
  return nodeTypes.filter((type) => behind.some(({ node_type }) => node_type === type));
}

/** Whether two versions are spellings of one release of the target's client. */
export function isSameRelease({ settings }: UpgradeTarget, one: string, other: string): boolean {
  return isSameVersion(one, other, settings.releases.versions);
}
