import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { NodeDeparture } from '@hoodcloud/contracts/wire/agent-v1';
import { adapterFor, sharedByAdapters } from '../../components/component-adapters.ts';
import { type AgentConfig, type ComponentConfig, loadAgentConfig } from '../../config/agent-config.ts';
import { nodeName, nodesOf } from '../../config/host-nodes.ts';
import { DEFAULT_NODE } from '../../config/node-fields.ts';
import { describeDiscovery, safeLine } from '../../discovery/discovery-text.ts';
import { unusedName } from '../../discovery/rules/describe-node.ts';
import type { Answers, ComponentEntry, Discovery } from '../../discovery/rules/findings.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { compareHost, doubtsAbout } from '../../host-changes/compare-host.ts';
import { ConfigDraft } from '../../host-changes/config-draft.ts';
import { skippedFile, skippedServices } from '../../host-changes/current-changes.ts';
import {
  type ComponentChange,
  differenceText,
  type HostChanges,
  type HostReading,
  isListed,
  type NewService,
  serviceNames,
} from '../../host-changes/host-change.ts';
import { unusedAnswers } from '../../host-changes/unused-answers.ts';
import { AGENT_UNIT, isOwnComponent } from '../../self-upgrade/own-component.ts';
import { loadCredential } from '../../state/agent-credential.ts';
import { leaveHost } from '../membership.ts';
import { mayPrepare } from '../observe-mode.ts';
import type { AgentService } from './agent-service.ts';
import { report, requireIdle, saveDraft, writeHostFile } from './host-files.ts';
import { type NamingFlags, type PlannedNode, planNode, prepared } from './nodes-to-enroll.ts';

/** The Ansible role looks for this line. */
export const UNCHANGED = 'Nothing changed.';
/** Keeps discovery from asking about the chain of a node that has joined. It is never sent. */
const KNOWN_CHAIN = 'joined';

export interface RefreshOptions extends NamingFlags {
  /** Path of agent.yaml. */
  readonly config: string;
  readonly dryRun: boolean;
  readonly answers?: Answers;
  /** Services to stop managing, although they may still exist. */
  readonly remove?: readonly string[] | undefined;
}

export interface RefreshParts {
  readonly discover: (answers?: Answers) => Promise<Discovery>;
  readonly readHost: (components: readonly ComponentConfig[]) => Promise<HostReading>;
  readonly service: AgentService;
  readonly say: (line: string) => void;
  /** Registers new nodes; absent without a token. */
  readonly register?: (config: AgentConfig, nodes: readonly PlannedNode[]) => Promise<void>;
}

/**
 * Brings agent.yaml and the fleet in line with the host, and restarts the agent but no node. It can be repeated after
 * any failure, and a new node that cannot join does not hold back the other changes.
 * @returns whether anything has changed, or would in a dry run
 * @throws AgentError `not_agreed` if a difference remains; `upgrade_open`, `invalid_config`, `join_refused`
 */
export async function refreshHost(options: RefreshOptions, parts: RefreshParts): Promise<boolean> {
  const { service, say } = parts;
  const config = await loadAgentConfig(options.config);
  const nodes = nodesOf(config);
  const host = await parts.readHost(nodes.flatMap(({ components }) => components));
  const removals = requestedRemovals(nodes, options.remove ?? []);
  const skipped = await updateSkipped(config, host, options);
  // The flags of the first join may name a service that has been deleted since.
  const only = options.answers?.only?.filter((name) => ![...host.missing].some((one) => isListed([name], one)));
  const found = await compareHost(nodes, host, { ...options.answers, only: only ?? [], skip: skipped.names });
  const changed = [...removals, ...found.changed.filter((one) => !removals.some((other) => isSame(one, other)))];
  const added = found.added.filter(({ node }) => node !== null || parts.register !== undefined);
  const fixable = changed.filter(({ fix }) => fix !== undefined);
  const open = [
    ...changed.filter((one) => !fixable.includes(one)),
    ...found.added.filter((one) => !added.includes(one)),
  ];
  const unused = unusedAnswers(nodes, host.facts.services, found, options.answers);
  for (const line of [...host.facts.gaps, ...unused, ...open.map(differenceText)]) say(line);
  for (const line of new Set([...fixable, ...added].map((one) => one.found))) say(`${safeLine(line)}.`);
  if (fixable.length + added.length + open.length === 0) {
    const skip = [...skipped.names, AGENT_UNIT, ...nodes.flatMap(({ components }) => components.flatMap(serviceNames))];
    for (const doubt of await doubtsAbout(host.facts, { only: only ?? [], skip })) say(`Note: ${safeLine(doubt)}`);
  }
  let hasChanged = fixable.length + added.length > 0;
  if (options.dryRun) {
    if (hasChanged) say(`Would update ${options.config}.`);
  } else if (hasChanged) {
    await apply(config, { changed: fixable, added }, options, parts);
  } else if (skipped.hasChanged || !(await service.isRunning((await stat(options.config)).mtimeMs))) {
    await service.restart();
    say('Started the agent.');
    hasChanged = true;
  }
  if (open.length > 0) throw new AgentError('not_agreed', 'the host still differs from agent.yaml, as shown above');
  return hasChanged;
}

/** Remembers the nodes that the operator left out when the host joined, by a flag or by an answer at the terminal. */
export async function skipTheRest(config: AgentConfig, options: RefreshOptions, parts: RefreshParts): Promise<void> {
  const read = await parts.readHost([]);
  const host = { ...read, facts: { ...read.facts, query: async () => null } };
  const { added } = await compareHost(nodesOf(config), host);
  const skip = [...(options.answers?.skip ?? []), ...added.map(({ service }) => service)];
  await updateSkipped(config, host, { ...options, answers: { ...options.answers, skip } });
}

/** Remembers the services that the flags leave out, so that they are not reported as new nodes. */
async function updateSkipped(
  config: AgentConfig,
  { facts }: HostReading,
  { answers: { only = [], skip, values = {} } = {}, remove, dryRun }: RefreshOptions,
): Promise<{ readonly names: string[]; readonly hasChanged: boolean }> {
  const answered = (wanted: (value: string) => boolean): string[] =>
    Object.entries(values).flatMap(([id, value]) => (wanted(value) && /^(.+):(include|client)$/.exec(id)?.[1]) || []);
  const chosen = [...only, ...answered((value) => value !== 'no')];
  const refused = [...(skip ?? []), ...(remove ?? []), ...answered((value) => value === 'no')];
  const before = await skippedServices(config);
  const left = facts.services.filter(({ name }) => isListed(refused, name));
  const names = [...new Set([...before, ...left.map(({ name }) => name)])].filter((name) => !isListed(chosen, name));
  const hasChanged = names.join() !== before.join();
  if (hasChanged && !dryRun) await writeHostFile(skippedFile(config), `${names.join('\n')}\n`, 0o600);
  return { names, hasChanged };
}

function requestedRemovals(nodes: readonly AgentConfig[], services: readonly string[]): ComponentChange[] {
  const all = nodes.flatMap((node) =>
    node.components.map((one) => ({
      node: nodeName(node),
      component: one.binary_name,
      name: serviceNames(one)[0] ?? one.binary_name,
    })),
  );
  const unknown = services.find((service) => !all.some(({ name }) => isListed([service], name)));
  if (unknown !== undefined) {
    throw new AgentError(
      'invalid_config',
      `--remove ${unknown}: name one of ${all.map(({ name }) => name).join(', ')}`,
    );
  }
  return all
    .filter(({ name }) => isListed(services, name))
    .map(({ name, ...one }) => ({ ...one, found: `${name} will no longer be managed`, advice: '', fix: 'remove' }));
}

function isSame(one: ComponentChange, other: ComponentChange): boolean {
  return one.node === other.node && one.component === other.component;
}

async function apply(
  config: AgentConfig,
  changes: HostChanges,
  options: RefreshOptions,
  parts: RefreshParts,
): Promise<void> {
  const draft = new ConfigDraft(options.config, await readFile(options.config, 'utf8'));
  const before = new ConfigDraft(options.config, draft.text);
  const afterEdits: (() => Promise<void>)[] = [];
  for (const node of nodesOf(config)) {
    const isOwn = (one: { readonly node: string | null }): boolean => one.node === nodeName(node);
    const own = { changed: changes.changed.filter(isOwn), added: changes.added.filter(isOwn) };
    // An armed fork needs the right port, but its staged files belong to the paths that it was armed with.
    await requireIdle(
      node,
      own.changed.some(({ breaks }) => breaks !== 'health'),
    );
    if (own.changed.length + own.added.length === 0) continue;
    const moved = own.added.flatMap(({ from }) => (from ? before.entryOf(from.node, from.component) : []));
    afterEdits.push(await editNode(draft, node, { ...own, moved }, options, parts));
  }
  if (!draft.isEmpty) draft.config();
  for (const step of afterEdits) await step();
  let final = draft;
  try {
    final = await withNewNodes(
      draft,
      config,
      changes.added.filter(({ node }) => node === null),
      options,
      parts,
    );
  } finally {
    if (final.isChanged) await saveDraft(options.config, final, parts);
  }
}

/** Edits the draft, and returns the step that changes the host and the fleet once the whole draft is valid. */
async function editNode(
  draft: ConfigDraft,
  node: AgentConfig,
  { changed, added, moved }: HostChanges & { readonly moved: readonly ComponentEntry[] },
  options: RefreshOptions,
  parts: RefreshParts,
): Promise<() => Promise<void>> {
  const name = nodeName(node);
  const fixesOf = ({ binary_name }: ComponentConfig) =>
    changed.filter((one) => one.component === binary_name).map(({ fix }) => fix);
  const kept = node.components.filter((one) => !fixesOf(one).includes('remove'));
  if (kept.every(isOwnComponent) && added.length === 0) {
    draft.removeNode(name);
    return async () => {
      await report(node, { departure: NodeDeparture.REMOVED }, parts.say);
      await leaveHost(
        await loadAgentConfig(options.config),
        { force: true, keepCredential: false, node: name },
        () => undefined,
      );
    };
  }
  const unknown = added.filter(({ from }) => from === undefined);
  const discovery = await discoverAdded(unknown, { ...options.answers, chain: KNOWN_CHAIN, nodeType: 'full' }, parts);
  const names = new Set(kept.map(({ binary_name }) => binary_name));
  for (const config of [
    ...moved,
    ...discovery.nodes.flatMap(({ components }) => components.map((one) => one.config)),
  ]) {
    draft.addComponent(name, { ...config, binary_name: unusedName(config.binary_name, names) });
  }
  for (const one of node.components) {
    const edits = fixesOf(one).flatMap((fix) => (typeof fix === 'object' ? fix : []));
    if (kept.includes(one)) draft.editComponent(name, one.binary_name, edits);
    else draft.removeComponent(name, one.binary_name);
  }
  return async () => {
    const next = nodesOf(draft.config()).find((one) => nodeName(one) === name) ?? node;
    const validates = [...changed, ...added].some(({ isValidator }) => isValidator);
    const components = next.components.filter(
      (one) => !node.components.some((old) => releaseOf(old) === releaseOf(one)),
    );
    if (components.length > 0) await reportComponents({ ...next, components }, discovery, validates, parts);
    const services = next.components.flatMap(serviceNames);
    for (const old of node.components) {
      const isLeft = !kept.includes(old) || serviceNames(old).some((one) => !services.includes(one));
      // The agent prepares the services that remain again when it starts.
      if (isLeft && mayPrepare(node, old)) await adapterFor(node, old, sharedByAdapters()).leave();
    }
  };
}

/** Differs if the control plane may not know the component's client, kind of artifact or version. */
function releaseOf(component: ComponentConfig): string {
  return [component.binary_name, component.install_path, ...serviceNames(component)].join();
}

async function reportComponents(
  node: AgentConfig,
  known: Discovery,
  validates: boolean,
  parts: RefreshParts,
): Promise<void> {
  const described = known.nodes.flatMap(({ components }) => components);
  const only = node.components
    .flatMap(serviceNames)
    .filter((name) => !described.some(({ services }) => services.some((one) => one.name === name)));
  const more = only.length === 0 ? [] : (await parts.discover({ only, chain: KNOWN_CHAIN, nodeType: 'full' })).nodes;
  const components = [...described, ...more.flatMap((one) => one.components)];
  const discovery = { ...known, nodes: [{ name: '', chainId: KNOWN_CHAIN, nodeType: 'full', components }] };
  const request = await prepared(
    planNode(node, discovery, { hostname: '', hasSeveralNodes: false }, { chain: KNOWN_CHAIN }),
  );
  await report(node, { components: request.components, validates }, parts.say);
}

/** @throws AgentError `not_agreed` if discovery has a question */
async function discoverAdded(added: readonly NewService[], answers: Answers, parts: RefreshParts): Promise<Discovery> {
  if (added.length === 0) return { nodes: [], questions: [], notes: [] };
  const only = added.map(({ service }) => service);
  // Discovery now sees only the new services, so it would reject an answer that links one to a configured service.
  const values = Object.entries(answers.values ?? {}).filter(
    ([id, value]) => !id.endsWith(':part_of') || value === 'none' || only.some((one) => isListed([value], one)),
  );
  const discovery = await parts.discover({ ...answers, values: Object.fromEntries(values), only });
  const shown = answers.chain === KNOWN_CHAIN ? { ...discovery, nodes: [] } : discovery;
  if (shown.nodes.length + shown.questions.length > 0) parts.say(describeDiscovery(shown));
  if (discovery.questions.length === 0) return discovery;
  throw new AgentError(
    'not_agreed',
    `${only.join(', ')} was not added: run the command again with the flags shown above`,
  );
}

/** Registers the new nodes first, so that agent.yaml never has a node that the control plane refused. */
async function withNewNodes(
  edited: ConfigDraft,
  config: AgentConfig,
  added: readonly NewService[],
  options: RefreshOptions,
  parts: RefreshParts,
): Promise<ConfigDraft> {
  const discovery = await discoverAdded(added, options.answers ?? {}, parts);
  if (discovery.nodes.length === 0) return edited;
  const draft = new ConfigDraft(options.config, edited.text);
  const folder = join(config.state_dir, 'nodes');
  // A new node must not inherit the records, and with them the backups, of one that was removed.
  const used = (await namesInFolder(folder)).filter(
    (name) => existsSync(join(folder, name, 'attempts')) && !existsSync(join(folder, name, 'credential.json')),
  );
  const names = new Set([DEFAULT_NODE, ...nodesOf(config).map(nodeName), ...used]);
  for (const { name, components } of discovery.nodes) {
    draft.addNode(
      unusedName(name, names),
      components.map((one) => one.config),
    );
  }
  const next = draft.config();
  const planned: PlannedNode[] = [];
  for (const node of nodesOf(next).slice(-discovery.nodes.length)) {
    if ((await loadCredential(node.state_dir)) !== null) continue; // an interrupted run has registered it
    planned.push(planNode(node, discovery, { hostname: hostname(), hasSeveralNodes: true }, options));
  }
  if (planned.length > 0) await parts.register?.(next, planned);
  return draft;
}
