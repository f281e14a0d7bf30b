import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { DRIFT_TEXTS } from '@hoodcloud/domain/health/version-drift';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import type { NodeComponentView, NodeDetail, NodeView } from './nodes.ts';

/** How the `health_error` of a component without a probe begins. */
const UNCHECKED = 'it cannot be checked: ';
const NOT_CHECKED = 'not checked';

export function processText({ active, crashed, main_pid, runtime_type }: NodeComponentView): string {
  if (!active) return crashed ? 'crashed' : 'stopped';
  return main_pid === null || runtime_type === 'kubernetes' ? 'running' : `running (pid ${main_pid})`;
}

/** The newest checkpoint of the component's chain data; undefined if it has none. */
export function checkpointText({ checkpoints: [newest, ...older] = [] }: NodeComponentView): string | undefined {
  if (newest === undefined) return undefined;
  const time = (at: string): string => `${at.slice(0, 16).replace('T', ' ')} UTC`;
  const { size_bytes, method, taken_at, expires_at } = newest;
  const more = older.length === 0 ? '' : `, and ${older.length} older`;
  return `${bytesText(size_bytes)} by ${method.replace('_', ' ')}, taken ${time(taken_at)}, kept until ${time(expires_at)}${more}`;
}

/** What is wrong with a node's components, the most urgent first: a label for lists, and a whole message. */
export function componentProblems({ components }: Pick<NodeView, 'components'>): { label: string; text: string }[] {
  return components.flatMap(({ binary_name: name, other_instances: others = [], ...part }) =>
    [
      others.length > 0 && { label: 'runs twice', text: `${name} has a second instance: ${others.join(', ')}.` },
      part.crash_looping && { label: 'crash loop', text: `${name} keeps crashing and restarting.` },
      ...(part.host_changes ?? []).map((text) => ({
        label: part.runtime_type === 'kubernetes' ? 'template differs' : 'host changed',
        text,
      })),
      part.drift && { label: 'drifted', text: `${name} ${DRIFT_TEXTS[part.drift]}.` },
      part.active && part.health_error && probeProblem(name, part.health_error),
    ].flatMap((problem) => problem || []),
  );
}

/** Having no probe is not a failure of one. Its label names the component, because the node's state leaves it out. */
function probeProblem(name: string, error: string): { label: string; text: string } {
  if (error !== NO_PROBE && !error.startsWith(UNCHECKED))
    return { label: 'probe failed', text: `Probe of ${name}: ${error}.` };
  return { label: `${name} ${NOT_CHECKED}`, text: `${name} cannot be checked: ${error.replace(UNCHECKED, '')}.` };
}

/** `ok, synced`, followed by the rules that fail and what is not covered. */
export function nodeHealthText(node: NodeView & Pick<NodeDetail, 'unmet_rules'>): string {
  const unchecked = componentProblems(node)
    .map(({ label }) => label)
    .filter((label) => label.endsWith(NOT_CHECKED));
  const unmet = (node.unmet_rules ?? []).map((rule) => `needs ${rule}`);
  const notes = [...(!node.online && node.last_heartbeat_at ? ['when last seen'] : unmet), ...unchecked];
  return `${node.application_health}, ${node.sync_status}${notes.length > 0 ? ` (${notes.join(', ')})` : ''}`;
}

/** Each condition that is not true, such as `Synced: false. The node is stuck at height 5.` A cause is given once. */
export function conditionTexts({ conditions = [] }: Pick<NodeView, 'conditions'>): string[] {
  return conditions.flatMap(({ type, status, reason }, index) => {
    const earlier = conditions.slice(0, index);
    const isExplained = earlier.some(
      (one) => one.reason?.code === reason?.code || (one.type === 'Running' && one.reason),
    );
    return reason === null || isExplained ? [] : `${type}: ${status}. ${reason.sentence}`;
  });
}

/** By reason code: what lists say of a node that is not healthy. */
const CAUSE_LABELS: Readonly<Record<string, string>> = {
  health_rule_unmet: 'fails its health rule',
  sync_stalled: 'gets no blocks',
  node_lagging: 'behind',
  misses_often: 'misses often',
  validator_not_signing: 'not signing',
  validator_jailed: 'jailed',
};

/** The node's state with the labels of its problems, such as `healthy (drifted)`. */
export function stateText(
  node: Pick<
    NodeView,
    | 'components'
    | 'conditions'
    | 'display_state'
    | 'online'
    | 'pending_approval'
    | 'observe_only'
    | 'removed_at'
    | 'moved_out_at'
  >,
): string {
  if (node.removed_at) return 'removed';
  if (node.moved_out_at) return 'moving';
  if (node.pending_approval) return 'pending approval';
  const conditions = ['degraded', 'syncing'].includes(node.display_state) ? (node.conditions ?? []) : [];
  const cause = conditions.flatMap(({ reason }) => CAUSE_LABELS[reason?.code ?? ''] ?? []).slice(0, 1);
  const labels = [...new Set([...cause, ...componentProblems(node).map(({ label }) => label)])];
  if (node.observe_only) labels.push('read-only');
  const state = node.display_state === 'unknown' ? 'health unknown' : node.display_state;
  const text = labels.length === 0 ? state : `${state} (${labels.join(', ')})`;
  // The stored state follows a silence some seconds later, and later still after an outage of the control plane.
  return state === 'healthy' && !node.online ? `was ${text}` : text;
}

/** `3 blocks`; null if the lag is unknown. */
export function lagText({ lag_blocks: lag }: Pick<NodeView, 'lag_blocks'>): string | null {
  return lag == null ? null : `${lag.toLocaleString('en')} ${lag === 1 ? 'block' : 'blocks'}`;
}

/** Why a node's lag is unknown. */
export function noLagText({ online, height }: Pick<NodeView, 'online' | 'height'>): string {
  if (!online) return 'the agent is offline';
  return height === null ? 'no height is reported' : 'nothing to compare with';
}

/** One reading of a node, such as `40`, or `geth 50, lighthouse 98`; null if no component reports it. */
export function readingText(
  { readings = [] }: Pick<NodeDetail, 'readings'>,
  field: 'peers' | 'memory_bytes',
): string | null {
  const texts = readings.flatMap(({ binary_name, [field]: value }) => {
    if (value === null) return [];
    return `${readings.length > 1 ? `${binary_name} ` : ''}${field === 'peers' ? value : bytesText(value)}`;
  });
  return texts.join(', ') || null;
}

/** `0.3.0`, or `0.2.0 (outdated)`; null if the agent has never connected. */
export function agentVersionText(node: Pick<NodeView, 'agent_version' | 'agent_outdated'>): string | null {
  return node.agent_version ? `${node.agent_version}${node.agent_outdated ? ' (outdated)' : ''}` : null;
}

/** `geth v1.14.0, lighthouse unknown` */
export function nodeVersionsText(node: NodeView): string {
  return node.components.map((part) => `${part.binary_name} ${part.binary_version ?? 'unknown'}`).join(', ');
}
