import { type Reason, reason } from '../../reasons/reasons.ts';
import type { RolloutStatus } from '../../state/rollout-status.ts';
import { type DecisionContext, earliestOfferExpiry } from './decision-context.ts';
import type { RolloutDecision } from './rollout-decision.ts';
import type { RolloutNodeFacts } from './rollout-snapshot.ts';

/** Nodes that must finish, or whose offer must expire, before the rollout is idle. */
export function underwayCount({ inFlight, offered }: DecisionContext): number {
  return inFlight.length + offered.length;
}

/** How many more nodes fit into a batch beside those that are underway. */
export function freeSlots(context: DecisionContext): number {
  return Math.max(0, context.snapshot.rollout.batchSize - underwayCount(context));
}

function idsOf(rows: readonly RolloutNodeFacts[]): string[] {
  return rows.map((row) => row.nodeId);
}

/** Reasons that describe the work in progress. */
export function underwayReasons({ inFlight, offered }: DecisionContext): Reason[] {
  const reasons: Reason[] = [];
  if (inFlight.length > 0) {
    const batch = Math.max(...inFlight.map((row) => row.batchIndex));
    reasons.push(reason('nodes_in_flight', { count: inFlight.length, batch }, idsOf(inFlight)));
  }
  if (offered.length > 0) reasons.push(reason('nodes_offered', { count: offered.length }, idsOf(offered)));
  return reasons;
}

/** The earliest of some times; null when there is none. */
export function earliest(...times: readonly (number | null)[]): number | null {
  const known = times.filter((time) => time !== null);
  return known.length === 0 ? null : Math.min(...known);
}

/** Waits for the work in progress, with `why` listed first. Wakes when an offer expires or a gate may open. */
export function waitForUnderway(
  context: DecisionContext,
  status: RolloutStatus,
  why: readonly Reason[],
  gatesOpenAt: number | null,
): RolloutDecision {
  const until = earliest(earliestOfferExpiry(context.offered, context.now), gatesOpenAt);
  return { kind: 'wait', status, until, reasons: [...why, ...underwayReasons(context)] };
}

/** Waits while anything is in progress, then does `then`. Nodes in flight always finish (spec "Cancellation"). */
export function drain(
  context: DecisionContext,
  status: RolloutStatus,
  why: readonly Reason[],
  then: RolloutDecision,
  gatesOpenAt: number | null = null,
): RolloutDecision {
  return underwayCount(context) > 0 ? waitForUnderway(context, status, why, gatesOpenAt) : then;
}
