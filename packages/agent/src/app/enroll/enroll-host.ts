import { randomBytes } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type AgentConfig, parseAgentConfig } from '../../config/agent-config.ts';
import { nodesOf } from '../../config/host-nodes.ts';
import { enroll } from '../../connection/gateway-channel.ts';
import { agentYamlText } from '../../discovery/agent-yaml.ts';
import { describeDiscovery } from '../../discovery/discovery-text.ts';
import type { Discovery } from '../../discovery/rules/findings.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { removeDurably } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { REFRESH } from '../../host-changes/host-change.ts';
import { loadCredential } from '../../state/agent-credential.ts';
import { becomeMember } from '../membership.ts';
import { authorityFile, existingConfig, writeHostFile } from './host-files.ts';
import { type NamingFlags, type PlannedNode, planNode, prepared } from './nodes-to-enroll.ts';
import { type JoinLine, reconnectHost } from './reconnect-host.ts';
import { type RefreshOptions, type RefreshParts, refreshHost, skipTheRest, UNCHANGED } from './refresh-host.ts';

export interface EnrollOptions extends RefreshOptions, JoinLine {
  readonly stateDir: string;

  readonly token: string;

  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly labels: Readonly<Record<string, string>>;

  /** Changes only the address and CA, on behalf of an installed agent that cannot. */
  readonly reconnectOnly?: boolean | undefined;
}

export type EnrollParts = Omit<RefreshParts, 'register'>;

/**
 * Discovers the host's nodes, writes agent.yaml unless it exists, installs the agent and registers the nodes that have
 * not joined. Nothing is written until discovery is certain, and no node is ever restarted.
 * @throws AgentError `not_agreed` when discovery is unsure; `invalid_config`, `join_refused`, `gateway_unreachable`
 */
export async function enrollHost(options: EnrollOptions, parts: EnrollParts): Promise<void> {
  const reconnected = await reconnectHost(options, parts);
  if (options.reconnectOnly) return;
  const say = (line: string): void => (reconnected && line === UNCHANGED ? undefined : parts.say(line));
  await enrollNodes(options, { ...parts, say });
}

async function enrollNodes(options: EnrollOptions, parts: EnrollParts): Promise<void> {
  const { service, say } = parts;
  const authority = options.caFile === undefined ? null : await readFile(options.caFile, 'utf8');
  const existing = await existingConfig(options.config);
  if (existing !== null && (await hasJoined(existing, say))) {
    const withToken: RefreshParts = { ...parts, register: (config, nodes) => register(config, nodes, options, say) };
    if (!(await refreshHost(options, withToken))) say(UNCHANGED);
    return;
  }
  const discovery = await parts.discover();
  say(describeDiscovery(discovery).trimEnd());
  const text = existing === null ? configText(discovery, options) : null;
  const config = existing ?? parseAgentConfig(options.config, text ?? '');
  const planned = await planNodes(config, discovery, options);
  if (existing !== null) {
    const isGrouping = Object.keys(options.answers?.values ?? {}).some((id) => id.endsWith(':part_of'));
    const unused = ` Its nodes stay as they are: to apply a part_of answer, pass it to \`${REFRESH}\` afterwards.`;
    say(`Keeping ${options.config}.${isGrouping ? unused : ''}`);
  }
  if (options.dryRun) {
    for (const { request } of planned) say(`Would join as ${request.name} on ${request.chainId}.`);
    return;
  }
  await service.install();
  if (authority !== null) await writeHostFile(authorityFile(options.config), authority, 0o644);
  if (text !== null) {
    // Endpoint URLs may contain passwords.
    await writeHostFile(options.config, text, 0o600);
    say(`Wrote ${options.config}.`);
  }
  await register(config, planned, options, say);
  await skipTheRest(config, options, parts);
  await service.restart();
  if (config.observe !== true) return;
  say(
    `This host is read-only. To allow upgrades, delete "observe: true" from ${options.config} and restart the agent.`,
  );
}

/** Whether every node of an existing configuration has joined this control plane. */
async function hasJoined(config: AgentConfig, say: EnrollParts['say']): Promise<boolean> {
  const credentials = await Promise.all(nodesOf(config).map(({ state_dir }) => loadCredential(state_dir)));
  const names = credentials.flatMap((credential) => credential?.nodeName ?? []);
  if (names.length < credentials.length) return false;
  say(`Already joined as ${names.join(', ')}. To join again after a removal, first run: hoodcloud-agent leave`);
  return true;
}

function configText(discovery: Discovery, options: EnrollOptions): string {
  if (discovery.questions.length > 0) {
    throw new AgentError('not_agreed', 'nothing was changed: run the command again with the flags shown above');
  }
  if (discovery.nodes.length === 0) {
    throw new AgentError(
      'not_agreed',
      `no node was found, and nothing was changed: write ${options.config}, or start the node, but only if no other node has its validator key`,
    );
  }
  const tls = {
    ...(options.caFile !== undefined && { ca_file: authorityFile(options.config) }),
    ...(options.certFile !== undefined && { cert_file: options.certFile }),
    ...(options.keyFile !== undefined && { key_file: options.keyFile }),
  };
  return agentYamlText(discovery, {
    control_plane: { address: options.gateway, tls },
    state_dir: options.stateDir,
    ...(options.observe && { observe: true }),
  });
}

async function planNodes(config: AgentConfig, discovery: Discovery, flags: NamingFlags): Promise<PlannedNode[]> {
  const nodes = nodesOf(config);
  const host = { hostname: hostname(), hasSeveralNodes: nodes.length > 1 };
  const planned: PlannedNode[] = [];
  for (const node of nodes) {
    if ((await loadCredential(node.state_dir)) === null) planned.push(planNode(node, discovery, host, flags));
  }
  return planned;
}

async function register(
  config: AgentConfig,
  planned: readonly PlannedNode[],
  { token, labels, caFile }: EnrollOptions,
  say: EnrollParts['say'],
): Promise<void> {
  const nodes = [];
  for (const node of planned) nodes.push(await prepared(node));
  const keyFile = join(config.state_dir, 'enrollment-key');
  const retryKey = (await readTextIfThere(keyFile)) || randomBytes(32).toString('hex');
  await mkdir(config.state_dir, { recursive: true, mode: 0o700 });
  await writeHostFile(keyFile, retryKey, 0o600);
  // The token goes only to a server that the pinned CA vouches for, whatever an existing file trusts.
  const { address, tls } = config.control_plane;
  const pinned = { address, tls: tls && { ...tls, ca_file: caFile ?? null } };
  const answer = await enroll(pinned, { token, retryKey, labels, nodes, observeOnly: config.observe === true });
  for (const [index, { config: node, request }] of planned.entries()) {
    const joined = answer.nodes[index];
    if (joined === undefined) throw new AgentError('join_refused', `the gateway did not register ${request.name}`);
    await becomeMember(node, joined, say);
    say(`Joined as ${joined.nodeName} on ${request.chainId}.`);
    if (answer.pendingApproval) say(`It connects once it is approved: hoodctl node approve ${joined.nodeName}`);
  }
  await removeDurably(keyFile);
  for (const note of answer.notes) say(note);
}
