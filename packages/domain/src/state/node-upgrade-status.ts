import type { TransitionTable } from './transition.ts';

/** Status of one node in one rollout, `rollout_nodes.status` (spec "NodeUpgradeStatus"). */
export const NODE_UPGRADE_STATUSES = [
  'pending',
  'in_progress',
  'validating',
  'succeeded',
  'failed',
  'rolled_back',
  'skipped',
] as const;
export type NodeUpgradeStatus = (typeof NODE_UPGRADE_STATUSES)[number];

/**
 * The edges of the specification's diagram, plus a rollback attempt, its success, and a retry of a rolled-back node. An
 * attempt whose agent is unreachable can be suspended as `skipped`. It leaves that status when it resumes, as a retry
 * does. A failed rollback that the agent finishes later turns `failed` into `rolled_back`, and a rollback on the host
 * does that to either.
 */
export const NODE_UPGRADE_TRANSITIONS: TransitionTable<NodeUpgradeStatus> = {
  pending: ['in_progress', 'skipped'],
  in_progress: ['validating', 'failed', 'rolled_back', 'skipped'],
  validating: ['succeeded', 'failed', 'rolled_back', 'skipped'],
  succeeded: ['in_progress', 'rolled_back'],
  failed: ['in_progress', 'rolled_back'],
  rolled_back: ['in_progress'],
  skipped: ['in_progress'],
};

/** An attempt is in progress on the node. A node has at most one such row across all rollouts. */
export const IN_FLIGHT_NODE_STATUSES = ['in_progress', 'validating'] as const satisfies readonly NodeUpgradeStatus[];

export function isInFlight(status: NodeUpgradeStatus): boolean {
  return (IN_FLIGHT_NODE_STATUSES as readonly NodeUpgradeStatus[]).includes(status);
}

/** Whether the node's attempt has finished, with any result. */
export function isEndedNode(status: NodeUpgradeStatus): boolean {
  return status !== 'pending' && !isInFlight(status);
}
