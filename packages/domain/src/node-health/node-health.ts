import {
  type ApplicationHealth,
  NODE_STATE_TRANSITIONS,
  type NodeState,
  type SyncStatus,
} from '../state/node-state.ts';
import { canTransition } from '../state/transition.ts';
import type { NodeConditions } from './node-conditions.ts';

/** States that heartbeats do not change: the node is being upgraded or removed (spec "Maintenance State Exemption"). */
export const NOT_EVALUATED: readonly NodeState[] = ['maintenance', 'terminating', 'terminated', 'failed'];

function observedState(conditions: NodeConditions, hasProfile: boolean): NodeState {
  const { Connected, Running, Healthy, Synced, Signing } = conditions;
  if (Connected.status === 'false' || Running.status === 'false') return 'down';
  if (Running.reason?.code === 'runtime_unreadable') return 'down';
  const behind = Synced.reason?.code;
  if (Healthy.status === 'false' || Signing?.status === 'false' || behind === 'sync_stalled') return 'degraded';
  // A node at the head of a halted chain is as good as any, so rollouts do not count it as unavailable.
  const isUnread = Healthy.status === 'unknown' || (Synced.status === 'unknown' && behind !== 'waiting_for_block');
  return Running.status === 'unknown' || Synced.status === 'false' || (hasProfile && isUnread) ? 'syncing' : 'healthy';
}

/**
 * The specification's `state`, as a projection of the conditions. It may be the current one.
 * @param hasProfile without one there are no rules, so only the process counts
 */
export function evaluateNodeState(state: NodeState, conditions: NodeConditions, hasProfile: boolean): NodeState {
  const { status, reason } = conditions.Connected;
  const isYetToJoin = state === 'provisioning' && reason?.params.since === 'ever';
  if (NOT_EVALUATED.includes(state) || status === 'unknown' || isYetToJoin) return state;
  const next = observedState(conditions, hasProfile);
  return canTransition(NODE_STATE_TRANSITIONS, state, next) ? next : state;
}

/** A one-word summary of a node, and which of its three health fields it comes from. */
export interface DisplayState {
  readonly text: NodeState | ApplicationHealth | SyncStatus;
  readonly from: 'state' | 'application_health' | 'sync_status';
}

/** What is shown of a node: `state` wins over `application_health`, which wins over `sync_status`. */
export function displayState(
  state: NodeState,
  applicationHealth: ApplicationHealth,
  syncStatus: SyncStatus,
): DisplayState {
  // The specification has no state for a node that runs but does not answer, so `syncing` holds those too.
  if (state === 'syncing' && syncStatus !== 'syncing') return { text: 'unknown', from: 'sync_status' };
  if (state !== 'healthy') return { text: state, from: 'state' };
  if (applicationHealth === 'critical' || applicationHealth === 'degraded') {
    return { text: applicationHealth, from: 'application_health' };
  }
  if (syncStatus === 'stalled' || syncStatus === 'syncing') return { text: syncStatus, from: 'sync_status' };
  return { text: state, from: 'state' };
}

/** The classes by which a fleet's health is counted, from best to worst. Every node is in exactly one. */
export const HEALTH_CLASSES = ['healthy', 'upgrading', 'syncing', 'unknown', 'degraded', 'down', 'offline'] as const;
export type HealthClass = (typeof HEALTH_CLASSES)[number];

export interface HealthFacts {
  readonly online: boolean;
  readonly state: NodeState;
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
}

const CLASS_OF: Readonly<Record<string, HealthClass>> = {
  healthy: 'healthy',
  maintenance: 'upgrading',
  provisioning: 'unknown',
  syncing: 'syncing',
  unknown: 'unknown',
  degraded: 'degraded',
  stalled: 'degraded',
};

/** Offline comes first, because the last state of a silent node says nothing about the present. */
export function healthClassOf({ online, state, applicationHealth, syncStatus }: HealthFacts): HealthClass {
  if (!online) return 'offline';
  return CLASS_OF[displayState(state, applicationHealth, syncStatus).text] ?? 'down';
}
