import {
  type ApplicationHealth,
  NODE_STATE_TRANSITIONS,
  type NodeState,
  type SyncStatus,
} from '../state/node-state.ts';
import { canTransition } from '../state/transition.ts';

/** What the heartbeat evaluator knows of a node. Times are epoch milliseconds. */
export interface NodeHealthFacts {
  readonly state: NodeState;
  readonly now: number;
  /** Server receive time of the last heartbeat; null when none ever came. */
  readonly lastHeartbeatAt: number | null;
  /** A heartbeat older than this means that the agent is offline. */
  readonly offlineAfterMs: number;
  /** Every component's service is active with a main process; null when the last heartbeat did not say. */
  readonly running: boolean | null;
  /** A component keeps crashing, though it may be running just now. */
  readonly crashLooping?: boolean;
  /** No node of its chain is ahead of it. It still shows as stalled, but rollouts do not count it as unavailable. */
  readonly chainHalted?: boolean;
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
  /** The chain has a `healthy_expression` / a `synced_expression`. Without one, the value is always unknown. */
  readonly checksApplication: boolean;
  readonly checksSync: boolean;
}

/**
 * States that the evaluator does not change: the node is being upgraded or decommissioned (spec "Maintenance State
 * Exemption").
 */
const NOT_EVALUATED: readonly NodeState[] = ['maintenance', 'terminating', 'terminated', 'failed'];

/** Whether heartbeats, or their absence, may change the node's state. */
export function isEvaluated(state: NodeState): boolean {
  return !NOT_EVALUATED.includes(state);
}

function observedState(facts: NodeHealthFacts): NodeState {
  const { applicationHealth, syncStatus } = facts;
  if (facts.running === false || facts.crashLooping) return 'down';
  const isStalled = syncStatus === 'stalled' && !facts.chainHalted;
  if (applicationHealth === 'critical' || applicationHealth === 'degraded' || isStalled) return 'degraded';
  // Alive but not known to be healthy. Unknown is never healthy if the chain defines an expression.
  const unknown =
    facts.running === null ||
    (facts.checksApplication && applicationHealth === 'unknown') ||
    (facts.checksSync && syncStatus === 'unknown');
  return unknown || syncStatus === 'syncing' ? 'syncing' : 'healthy';
}

/**
 * The state that the node's heartbeats call for, which may be its current state. An offline agent makes a node `down`,
 * unless it never joined (`provisioning`) and so no heartbeat is expected yet.
 */
export function evaluateNodeState(facts: NodeHealthFacts): NodeState {
  const { state, now, lastHeartbeatAt, offlineAfterMs } = facts;
  if (!isEvaluated(state)) return state;
  if (lastHeartbeatAt === null) return state === 'provisioning' ? state : 'down';
  const next = now - lastHeartbeatAt > offlineAfterMs ? 'down' : observedState(facts);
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
