import {
  agentVersionText,
  checkpointText,
  componentProblems,
  conditionTexts,
  lagText,
  nodeHealthText,
  nodeVersionsText,
  noLagText,
  processText,
  readingText,
  stateText,
} from '@hoodcloud/contracts/http/component-text';
import { holdText } from '@hoodcloud/contracts/http/node-holds';
import type { JoinTokenView, NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import { signingLabel } from '@hoodcloud/contracts/http/signing-text';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { renderAge, renderDuration } from '@hoodcloud/domain/time/duration-text';
import { reasonLines } from '../output/reason-lines.ts';
import { renderPairs, renderTable } from '../output/table.ts';
import { signingPairs } from '../signing/signing-grid.ts';

export function renderNodes(nodes: readonly NodeView[], now: Date): string {
  const rows = nodes.map((node) => [
    node.name,
    node.chain_profile_id,
    node.node_type,
    stateText(node),
    (node.quarantined_at ? 'quarantined' : connectionText(node, now)) + (node.agent_outdated ? ' (outdated)' : ''),
    node.height,
    node.lag_blocks,
    node.signing && signingLabel(node.signing),
    nodeVersionsText(node),
    renderAge(node.last_heartbeat_at, now),
    node.holds.map(({ kind, version }) => (kind === 'hold' ? 'held' : `pinned to ${version}`)).join(', '),
  ]);
  return renderTable(
    ['node', 'chain', 'type', 'state', 'agent', 'height', 'lag', 'signing', 'versions', 'heartbeat', 'holds'],
    rows,
  );
}

export function renderNode(node: NodeView & Partial<NodeDetail>, now: Date): string {
  const head = renderPairs([
    ['Node', `${node.name} (${node.id})`],
    ['Chain', `${node.chain_profile_id} (${node.node_type})`],
    ['State', stateText(node)],
    ['Health', nodeHealthText(node)],
    ...conditionTexts(node).map((text) => ['Condition', text] as const),
    ...(node.signing ? signingPairs(node.signing) : []),
    ['Height', node.height],
    ['Lag', node.lag_blocks === undefined ? undefined : (lagText(node) ?? `unknown: ${noLagText(node)}`)],
    [
      'Block age',
      node.online && node.height_grew_at ? renderDuration(now.getTime() - Date.parse(node.height_grew_at)) : undefined,
    ],
    ['Peers', readingText(node, 'peers') ?? undefined],
    ['Memory', readingText(node, 'memory_bytes') ?? undefined],
    ['Agent', agentOf(node, now)],
    ['Agent version', agentVersionText(node) ?? undefined],
    ['Clock skew', node.clock_skew_ms === null ? undefined : `${node.clock_skew_ms} ms`],
    ...node.components.flatMap((part) => {
      const text = checkpointText(part);
      return text === undefined ? [] : [['Checkpoint', `${part.binary_name}: ${text}`] as const];
    }),
    ['Labels', pairsOf(node.labels)],
    ...(node.holds ?? []).map((hold) => ['Hold', holdText(hold)] as const),
  ]);
  const why = node.why ? reasonLines({ why: node.why }) : '';
  return node.components.length === 0 ? head + why : `${head}${why}\n${renderComponents(node)}`;
}

/** The join returns before the agent's first heartbeat. */
export function connectionText(
  { online, joined_at, last_heartbeat_at }: Pick<NodeView, 'online' | 'joined_at' | 'last_heartbeat_at'>,
  now: Date,
): string {
  if (online) return 'online';
  const hasJustJoined = joined_at !== null && now.getTime() - Date.parse(joined_at) < 60_000;
  return hasJustJoined && last_heartbeat_at === null ? 'connecting' : 'offline';
}

function agentOf(node: NodeView, now: Date): string {
  if (node.quarantined_at) return `quarantined ${renderAge(node.quarantined_at, now)}: two hosts claim to be this node`;
  if (!node.joined_at) return `has never joined. Next: hoodctl node join-token ${node.name}`;
  return `${connectionText(node, now)}, last heartbeat ${renderAge(node.last_heartbeat_at, now)}`;
}

function renderComponents({ components, online }: NodeView): string {
  const rows = components.map((part) => [
    part.binary_name,
    part.runtime_type,
    processText(part),
    online ? part.health : 'unknown',
    part.restarts,
    part.binary_version ?? 'unknown',
    part.version_source,
    part.running_checksum,
  ]);
  const table = renderTable(
    ['component', 'runtime', 'process', 'health', 'restarts', 'version', 'version source', 'running checksum'],
    rows,
  );
  const drifted = components.flatMap(({ configs = [] }) => configs.filter(({ state }) => state !== 'as_written'));
  const problems = componentProblems({ components }).map(({ text }) => `! ${oneLine(text)}\n`);
  return (
    table +
    problems.join('') +
    drifted.map(({ path, state }) => `! ${path} is ${state}: it differs from what the last rollout wrote\n`).join('')
  );
}

export function renderJoinToken({ join_token, expires_at }: JoinTokenView): string {
  return [
    `Token    ${join_token}`,
    `Expires  ${expires_at}`,
    'The token is shown only once and can be used once. On the host:',
    `  hoodcloud-agent join --token ${join_token}`,
    'If an older agent asks you to leave first, do so, join, and then run: systemctl restart hoodcloud-agent',
    '',
  ].join('\n');
}

function pairsOf(labels: Readonly<Record<string, string>>): string | undefined {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return pairs.length === 0 ? undefined : pairs.join(', ');
}
