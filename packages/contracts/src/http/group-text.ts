import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { weeklyWindowText } from '@hoodcloud/domain/time/weekly-window';
import type { ComponentProgress, RolloutGroupView } from './rollout-groups.ts';
import { andCount } from './view-text.ts';

/** A group component's readiness, e.g. `staged on 4 of 5, 1 not ready`; null if it is not being staged. */
export function readinessText({ staging }: Pick<ComponentProgress, 'staging'>): string | null {
  if (!staging) return null;
  const { nodes, staged, not_ready } = staging;
  return `staged on ${staged} of ${nodes}${not_ready > 0 ? `, ${not_ready} not ready` : ''}`;
}

/** When a group component's nodes may start, e.g. `from height 100, mon 22:00-04:00 UTC`; null if at any time. */
export function startRulesText(component: RolloutGroupView['component_order'][number]): string | null {
  const { start_at, start_at_height, windows } = component;
  const parts = [
    start_at && `from ${start_at}`,
    start_at_height && `from height ${start_at_height}`,
    windows?.map(weeklyWindowText).join(' or '),
  ];
  return parts.filter(Boolean).join(', ') || null;
}

export const HOST_BY_HOST_TEXT = 'host by host: all components of a host change, then its health is checked';

/** How a group gets from one component to the next, as a label and a text. */
export function orderFact({ host_by_host, gate_timeout_ms }: RolloutGroupView): [string, string] {
  if (host_by_host) return ['Order', HOST_BY_HOST_TEXT];
  return ['Gate', `the next component waits up to ${renderDuration(gate_timeout_ms)} for healthy nodes`];
}

/** `geth v1.14.0, lighthouse v5.2.0` */
export function desiredVersionsText(group: { readonly desired_versions: Readonly<Record<string, string>> }): string {
  return Object.entries(group.desired_versions)
    .map((pair) => pair.join(' '))
    .join(', ');
}

/** How far a component's nodes are, e.g. `1 of 2 succeeded`; empty until they are chosen. */
export function componentNodesText(component: ComponentProgress): string {
  const { succeeded_nodes: succeeded, total_nodes: total, target_version: version } = component;
  if (total === 0) return '';
  const failed = andCount(component.failed_nodes, 'failed');
  if (component.direction !== 'rollback') return `${succeeded} of ${total} succeeded${failed}`;
  return `rollback${andCount(succeeded, `of ${total} still on ${version}`)}${failed}`;
}
