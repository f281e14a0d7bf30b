import type { Page } from '@hoodcloud/contracts/common/fields';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ComponentProgress, RolloutGroupStatusView } from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { attemptStatusText, nodeMessagesOf } from '@hoodcloud/contracts/http/view-text';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { ApiClient } from '../api/api-client.ts';

const MOST_NODES = 5;

/** The first few nodes of each component that have one of the statuses. */
async function nodesIn(api: ApiClient, components: readonly ComponentProgress[], statuses: readonly string[]) {
  const found: { readonly what: string; readonly node: RolloutNodeView }[] = [];
  for (const { rollout_id: id, binary_name, target_version } of components) {
    if (id === null) continue;
    for (const status of statuses) {
      const { items } = await api.get<Page<RolloutNodeView>>(PATHS.rolloutNodes(id), { status, limit: MOST_NODES });
      found.push(...items.map((node) => ({ what: `${binary_name} ${target_version} on ${node.node_name}`, node })));
    }
  }
  return found;
}

/** What the running health checks wait for. */
export async function healthCheckLines(api: ApiClient, { components }: RolloutGroupStatusView): Promise<string[]> {
  const running = components.filter(({ status }) => status === 'running');
  return (await nodesIn(api, running, ['validating'])).map(({ what, node }) => `${what}: ${nodeMessagesOf(node)}`);
}

/** Which component failed on which node and why, and the commands that follow; empty if none has failed. */
export async function failureText(api: ApiClient, { id, status, components }: RolloutGroupStatusView): Promise<string> {
  // After a rollback, the counts no longer show the failure that caused it.
  const suspects = components.filter(({ failed_nodes, direction }) => failed_nodes > 0 || direction === 'rollback');
  const failures = (await nodesIn(api, suspects, ['failed', 'rolled_back'])).filter(
    ({ node }) => node.error_message !== null && node.status_reason?.code !== 'other_component_failed',
  );
  const [first] = failures;
  if (first === undefined) return '';
  const end = components.some(({ succeeded_nodes }) => succeeded_nodes > 0) ? 'rollback' : 'cancel';
  const { rollout_id, node_name } = first.node;
  return [
    ...failures.map(({ what, node }) => `✗ ${what}: ${attemptStatusText(node)}. ${node.error_message}`),
    `Next: hoodctl rollout logs ${rollout_id} ${node_name}`,
    ...(status === 'paused' ? [`If the release is at fault: hoodctl group ${end} ${id}`] : []),
  ]
    .map((line) => `${oneLine(line)}\n`)
    .join('');
}
