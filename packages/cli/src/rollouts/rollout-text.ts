import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import type { RolloutBatchesView, RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail, RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { missedText, watchedText } from '@hoodcloud/contracts/http/signing-text';
import { downtimeText } from '@hoodcloud/contracts/http/timeline-text';
import {
  advisedControls,
  attemptStatusText,
  batchCountsText,
  batchRangeName,
  forkCountdownText,
  forkReadinessText,
  nodeBatchName,
  nodeMessagesOf,
  progressOf,
  rolloutFacts,
  rolloutStatusText,
  stagedText,
  versionsOf,
} from '@hoodcloud/contracts/http/view-text';
import { forkText } from '@hoodcloud/domain/fork/fork';
import { nodeTypesText } from '@hoodcloud/domain/node/node-types';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { renderAge, renderDuration } from '@hoodcloud/domain/time/duration-text';
import { reasonLines } from '../output/reason-lines.ts';
import { renderPairs, renderTable } from '../output/table.ts';

const FORK_NODES_SHOWN = 25;

/** One rollout in full, for people. */
export function renderRollout(rollout: RolloutDetail, now: Date): string {
  const ms = now.getTime() - Date.parse(rollout.status_changed_at ?? '');
  const age = isEndedRollout(rollout.status) ? ` ${renderDuration(ms)} ago` : ` for ${renderDuration(ms)}`;
  const actions = advisedControls(rollout);
  const text = renderPairs([
    ['Rollout', rollout.id],
    ['Chain', `${rollout.chain_profile_id} (${nodeTypesText(rollout)})`],
    ['Upgrade', `${rollout.binary_name} ${versionsOf(rollout)}`],
    ...rolloutFacts(rollout),
    ...forkPairs(rollout.fork, now),
    ['Status', rolloutStatusText(rollout) + (ms >= 1000 ? age : '')],
    ['Reason', rollout.status_reason?.sentence],
    ['Progress', progressOf(rollout)],
    ['Created', `${renderAge(rollout.created_at, now)} by ${rollout.created_by}`],
    ['Actions', actions.join(', ') || undefined],
  ]);
  return text + reasonLines({ ...rollout, legal_controls: actions }) + forkNodesText(rollout.fork);
}

/** A control plane of 0.1.0 sends no `fork`, and one of 0.2.0 no `readiness`. */
function forkPairs(fork: RolloutDetail['fork'] | undefined, now: Date): [string, string | undefined][] {
  if (!fork) return [];
  const stages = fork.stages.filter(({ nodes }) => nodes > 0).map(({ stage, nodes }) => `${nodes} ${stage}`);
  return [
    ['Fork', `${forkText(fork)}: ${forkCountdownText(fork, now)}`],
    ['Readiness', fork.readiness ? readinessText(fork) : stages.join(', ') || undefined],
    ['Verdict', fork.verdict.sentence],
  ];
}

function readinessText(fork: ForkProgress): string {
  const types = fork.readiness.node_types.map(({ node_type, ready, total }) => `${node_type} ${ready} of ${total}`);
  return `${forkReadinessText(fork)}${types.length > 1 ? ` (${types.join(', ')})` : ''}`;
}

/** The nodes that are not ready come first, so a long list loses the ready ones. */
function forkNodesText(fork: RolloutDetail['fork'] | undefined): string {
  if (!fork?.readiness || fork.nodes.length === 0) return '';
  const shown = fork.nodes.slice(0, FORK_NODES_SHOWN);
  const rows = shown.map(({ node_name, node_type, version, height, ready, sentence, detail }) => {
    return [node_name, node_type, version, height, ready ? 'yes' : 'no', detail ? `${sentence} ${detail}` : sentence];
  });
  const { ready, total } = fork.readiness;
  const unready = total - ready - shown.filter((node) => !node.ready).length;
  const rest = `And ${total - shown.length} more, ${unready === 0 ? 'all' : `${unready} of them not`} ready. See --output json.\n`;
  const table = renderTable(['node', 'type', 'version', 'height', 'ready', 'state'], rows);
  return `\n${table}${total > shown.length ? rest : ''}`;
}

export function renderRollouts(rollouts: readonly RolloutView[], now: Date): string {
  const rows = rollouts.map((rollout) => [
    rollout.id,
    rollout.chain_profile_id,
    rollout.binary_name,
    rollout.target_version,
    rollout.strategy,
    rollout.direction === 'rollback' ? `${rollout.status} (rollback)` : rolloutStatusText(rollout),
    `${rollout.succeeded_nodes}/${rollout.total_nodes}`,
    rollout.failed_nodes,
    renderAge(rollout.created_at, now),
  ]);
  return renderTable(['id', 'chain', 'binary', 'target', 'strategy', 'status', 'done', 'failed', 'created'], rows);
}

export function renderRolloutNodes(rollout: RolloutView, nodes: readonly RolloutNodeView[], now: Date): string {
  const hasMissed = nodes.some(({ missed }) => missed);
  const rows = nodes.map((node) => [
    node.node_name,
    nodeBatchName(rollout, node),
    [attemptStatusText(node), watchedText(node, now)].filter(Boolean).join(', '),
    ...(rollout.stage ? [stagedText(node)] : []),
    node.upgrade_phase,
    node.attempt_count,
    node.height,
    node.downtime_ms === null ? null : downtimeText(node.downtime_ms),
    ...(hasMissed ? [missedText(node.missed)] : []),
    nodeMessagesOf(node),
  ]);
  const columns = [
    'node',
    'batch',
    'status',
    ...(rollout.stage ? ['staged'] : []),
    'phase',
    'attempt',
    'height',
    'stop to start',
    ...(hasMissed ? ['missed'] : []),
    'reason',
  ];
  return renderTable(columns, rows);
}

/** The number of nodes in each status, per batch. */
export function renderRolloutBatches(rollout: RolloutView, { items }: RolloutBatchesView): string {
  const rows = items.map((range) => [batchRangeName(rollout, range), range.nodes, batchCountsText(rollout, range)]);
  return renderTable(['batch', 'nodes', 'status'], rows);
}
