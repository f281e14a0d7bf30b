import type { TransitionTable } from './transition.ts';

/** The nine node states; `terminated` and `failed` are final. */
export const NODE_STATES = [
  'provisioning',
  'syncing',
  'healthy',
  'degraded',
  'down',
  'maintenance',
  'terminating',
  'terminated',
  'failed',
] as const;
export type NodeState = (typeof NODE_STATES)[number];

export const NODE_STATE_TRANSITIONS: TransitionTable<NodeState> = {
  provisioning: ['syncing', 'healthy', 'degraded', 'down', 'maintenance', 'terminating', 'failed'],
  syncing: ['healthy', 'degraded', 'down', 'maintenance', 'terminating'],
  healthy: ['syncing', 'degraded', 'down', 'maintenance', 'terminating'],
  degraded: ['syncing', 'healthy', 'down', 'maintenance', 'terminating'],
  down: ['syncing', 'healthy', 'degraded', 'maintenance', 'terminating'],
  maintenance: ['syncing', 'healthy', 'degraded', 'down', 'terminating'],
  terminating: ['terminated', 'failed'],
  terminated: [],
  failed: [],
};

/** The application's health, which the control plane evaluates from metrics. */
export const APPLICATION_HEALTHS = ['ok', 'degraded', 'critical', 'unknown'] as const;
export type ApplicationHealth = (typeof APPLICATION_HEALTHS)[number];

export const SYNC_STATUSES = ['synced', 'syncing', 'stalled', 'unknown'] as const;
export type SyncStatus = (typeof SYNC_STATUSES)[number];

/** What every rule knows about a node and its agent. */
export interface NodePresence {
  readonly nodeId: string;
  readonly state: NodeState;
  readonly online: boolean;
  /** Epoch milliseconds by the server's clock; null when none ever came. */
  readonly lastHeartbeatAt: number | null;
  /** A cloned identity was seen. */
  readonly quarantined: boolean;
}
