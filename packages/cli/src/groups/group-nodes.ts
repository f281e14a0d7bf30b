import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ComponentProgress, RolloutGroupStatusView } from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { attemptStatusText, nodeMessagesOf } from '@hoodcloud/contracts/http/view-text';
import { asksForApproval } from '@hoodcloud/domain/reasons/approval-reasons';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { ApiClient } from '../api/api-client.ts';

const MOST_NODES = 5;

interface ComponentNode {
  /** Such as `geth v1.17.1`. */
  readonly release: string;
  readonly node: RolloutNodeView;
}

/** The health check of a host covers all its components, so what they all report is said once and blames none. */
function linesOf(nodes: readonly ComponentNode[], text: (node: RolloutNodeView) => string): string[] {
  const releases = new Map<string, string[]>();
  for (const { release, node } of nodes) {
    const rest = `on ${node.node_name}: ${text(node)}`;
    releases.set(rest, [...(releases.get(rest) ?? []), release]);
  }
  return [...releases].map(([rest, names]) => `${names.join(' + ')} ${rest}`);
}

/** The failures, and the commands for the logs of the first failed node. */
export function failureLines(failures: readonly ComponentNode[]): string[] {
  const ofFirst = failures.filter(({ node }) => node.node_name === failures[0]?.node.node_name);
  return [
    ...linesOf(failures, (node) => `${attemptStatusText(node)}. ${node.error_message}`).map((line) => `✗ ${line}`),
    ...ofFirst.map(
      ({ release, node }) => `Next: hoodctl rollout logs ${node.rollout_id} ${node.node_name}   (${release})`,
    ),
  ];
}

/** The first few nodes of each component that have one of the statuses. */
async function nodesIn(api: ApiClient, components: readonly ComponentProgress[], statuses: readonly string[]) {
  const found: ComponentNode[] = [];
  for (const { rollout_id: id, binary_name, target_version } of components) {
    if (id === null) continue;
    for (const status of statuses) {
      const { items } = await api.get<Page<RolloutNodeView>>(PATHS.rolloutNodes(id), { status, limit: MOST_NODES });
      found.push(...items.map((node) => ({ release: `${binary_name} ${target_version}`, node })));
    }
  }
  return found;
}

/** What the running health checks wait for. */
export async function healthCheckLines(api: ApiClient, { components }: RolloutGroupStatusView): Promise<string[]> {
  const running = components.filter(({ status }) => status === 'running');
  return linesOf(await nodesIn(api, running, ['validating']), nodeMessagesOf);
}

export function awaitsApproval({ status_reason, blocked_by = [] }: ComponentProgress): boolean {
  return [status_reason, ...blocked_by].some((one) => one !== null && asksForApproval(one.code));
}

/** What can be done with a group that waits for a person. A rollback needs an upgraded node, and must not have begun. */
function adviceLines({ id, status, direction, components }: RolloutGroupStatusView, hasFailures: boolean): string[] {
  const toApprove = status === 'running' && components.find(awaitsApproval)?.rollout_id;
  if (toApprove) return [`Next: hoodctl rollout approve ${toApprove}`];
  if (status !== 'paused') return [];
  const isUpgrade = direction !== 'rollback';
  const isStalled = components.some(({ status_reason }) => status_reason?.code === 'health_check_stalled');
  const canRollBack = isUpgrade && (isStalled || components.some(({ succeeded_nodes }) => succeeded_nodes > 0));
  const hasEnded = components.some((one) => one.status === 'failed' && !one.skipped);
  const choices = `${canRollBack ? 'rollback, ' : ''}cancel${isUpgrade && hasEnded ? '' : ' or resume'}`;
  return [
    ...(hasFailures && isUpgrade
      ? [`If the release is at fault: hoodctl group ${canRollBack ? 'rollback' : 'cancel'} ${id}`]
      : []),
    `Next: hoodctl group show ${id}   (see why, then ${choices})`,
  ];
}

/** Which component failed on which node and why, and the commands that follow. */
export async function closingText(api: ApiClient, group: RolloutGroupStatusView): Promise<string> {
  const { components } = group;
  // After a rollback, the counts no longer show the failure that caused it.
  const suspects = components.filter(({ failed_nodes, direction }) => failed_nodes > 0 || direction === 'rollback');
  const failures = (await nodesIn(api, suspects, ['failed', 'rolled_back'])).filter(
    ({ node }) => node.error_message !== null && node.status_reason?.code !== 'other_component_failed',
  );
  return [...failureLines(failures), ...adviceLines(group, failures.length > 0)]
    .map((line) => `${oneLine(line)}\n`)
    .join('');
}
