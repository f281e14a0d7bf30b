import { HEALTH_CLASSES, type HealthClass } from '@hoodcloud/domain/node-health/node-health';
import type { AttentionView, ChainSummary, HealthCounts } from './overview.ts';

/** The label of each kind of item that needs an operator. */
export const ATTENTION_LABELS: Readonly<Record<AttentionView['kind'], string>> = {
  approval: 'Approval',
  paused: 'Paused',
  not_started: 'Not started',
  incident: 'Incident',
  chain_halted: 'Halted',
  upgrade_not_ready: 'Not ready',
  fork_missed: 'Fork missed',
  source_failing: 'Source failing',
  node_pending: 'New node',
  agent_outdated: 'Outdated agent',
  no_notifications: 'No alerts',
};

/** The nodes of one class, so that each node is counted once. A server of 0.2.0 does not send `unknown`. */
export function nodesIn({ unknown = 0, ...health }: HealthCounts, name: HealthClass): number {
  if (name === 'unknown') return unknown;
  return name === 'syncing' ? health.syncing - unknown : health[name];
}

/** `21 healthy, 3 upgrading`; empty classes are omitted. */
export function healthText(health: HealthCounts): string {
  return HEALTH_CLASSES.filter((name) => nodesIn(health, name) > 0)
    .map((name) => `${nodesIn(health, name).toLocaleString('en')} ${name}`)
    .join(', ');
}

/** `geth v1.17.1`, or `geth 3 × v1.17.1, 1 × v1.16.9` if the nodes differ. */
export function componentVersionsText({ binary_name, versions }: ChainSummary['components'][number]): string {
  const each = versions.map(
    ({ version, nodes }) => `${versions.length > 1 ? `${nodes} × ` : ''}${version ?? 'unknown'}`,
  );
  return `${binary_name} ${each.join(', ')}`;
}
