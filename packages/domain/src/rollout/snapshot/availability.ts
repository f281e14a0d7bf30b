import { type ForkPosition, hasHalted, hasStoodFor } from '../../fork/fork-position.ts';
import type { NodeState } from '../../state/node-state.ts';
import type { FleetNodeFacts, RolloutSnapshot } from './rollout-snapshot.ts';

/** States of nodes that are not yet, or no longer, part of the fleet. Disruption budgets ignore them. */
export const NO_MEMBER_STATES = ['provisioning', 'terminated', 'failed'] as const satisfies readonly NodeState[];

/** States of members that are not serving properly. The query that counts a budget's nodes uses the same list. */
export const UNAVAILABLE_STATES = [
  'syncing',
  'degraded',
  'down',
  'maintenance',
  'terminating',
] as const satisfies readonly NodeState[];

/** The unavailable states in which a node serves nothing, so stopping it costs nothing. */
export const DOWN_STATES: readonly NodeState[] = ['down', 'maintenance', 'terminating'];

type Availability = Pick<FleetNodeFacts, 'state' | 'online' | 'busyWithRolloutId'>;

/** Whether the node is part of the fleet that disruption budgets cover. */
export function isMember({ state }: Pick<FleetNodeFacts, 'state'>): boolean {
  return !(NO_MEMBER_STATES as readonly NodeState[]).includes(state);
}

/**
 * Whether a member counts against a disruption budget before its own rollout has started it: another rollout is
 * changing it, its agent is offline, or its state says it is not serving. Unhealthy and syncing nodes count too, since
 * they cannot be relied on.
 */
export function isUnavailable({ state, online, busyWithRolloutId }: Availability): boolean {
  return !online || busyWithRolloutId !== null || (UNAVAILABLE_STATES as readonly NodeState[]).includes(state);
}

/**
 * Whether stopping the node costs nothing. An unhealthy node may still serve, so it needs a slot like a healthy one.
 */
export function isDown({ state, online, busyWithRolloutId }: Availability): boolean {
  return !online || busyWithRolloutId !== null || DOWN_STATES.includes(state);
}

/** Longer than a heartbeat interval, so that a node whose report is merely old does not count as stuck. */
const STUCK_AFTER_MS = 30_000;

/** Whether the node has stopped for the rollout's fork. It then signs and serves nothing until it gets a new binary. */
export function isHaltedForFork(nodeId: string, { rollout, chain, fleet }: RolloutSnapshot): boolean {
  const position = fleet.get(nodeId)?.fork;
  const wanted = { height: rollout.startAtHeight ?? null, plan: rollout.forkPlan ?? null };
  return position !== undefined && hasHalted(position, wanted, chain.bestHeight);
}

/**
 * Whether the node is stuck at the fork's height while the chain has crossed it. This is the only evidence available
 * for a node whose agent sends no halt notice.
 */
export function isLeftAtFork(position: ForkPosition, fork: number, chainHeight: number | null, now: number): boolean {
  const { height } = position;
  if (height === null || chainHeight === null || chainHeight <= fork) return false;
  return height >= fork - 1 && height <= fork && hasStoodFor(position, STUCK_AFTER_MS, now);
}
