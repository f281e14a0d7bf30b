import { DRIFT_TEXTS } from '@hoodcloud/domain/health/version-drift';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import type { NodeComponentView, NodeView } from './nodes.ts';

export function processText({ active, crashed, main_pid }: NodeComponentView): string {
  if (!active) return crashed ? 'crashed' : 'stopped';
  return main_pid === null ? 'running' : `running (pid ${main_pid})`;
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
      part.drift && { label: 'drifted', text: `${name} ${DRIFT_TEXTS[part.drift]}.` },
      part.active && part.health_error && { label: 'probe failed', text: `Probe of ${name}: ${part.health_error}.` },
    ].flatMap((problem) => problem || []),
  );
}

/** The node's state with the labels of its problems, such as `healthy (drifted)`. */
export function stateText(
  node: Pick<NodeView, 'components' | 'display_state' | 'pending_approval' | 'observe_only' | 'removed_at'>,
): string {
  if (node.removed_at) return 'removed';
  if (node.pending_approval) return 'pending approval';
  const labels = [...new Set(componentProblems(node).map(({ label }) => label))];
  if (node.observe_only) labels.push('read-only');
  return labels.length === 0 ? node.display_state : `${node.display_state} (${labels.join(', ')})`;
}
