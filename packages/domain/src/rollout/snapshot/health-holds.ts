import { type Reason, reason } from '../../reasons/reasons.ts';
import type { DecisionContext } from './decision-context.ts';
import type { RolloutDecision } from './rollout-decision.ts';
import type { RolloutSnapshot } from './rollout-snapshot.ts';

/** Why the rollout waits for a person; null when no health check has stalled. */
export function stalledReason({ stalledChecks = [] }: Pick<RolloutSnapshot, 'stalledChecks'>): Reason | null {
  const [first] = stalledChecks;
  if (first === undefined) return null;
  const nodeIds = stalledChecks.map(({ nodeId }) => nodeId);
  return reason('health_check_stalled', { node: first.nodeId, why: first.why }, nodeIds);
}

/**
 * A rollout that waits only for stalled health checks is paused, although their nodes are still in flight. This does
 * not apply while nodes wait for a fork's height, because a pause would disarm them.
 */
export function pauseIfStalled(context: DecisionContext, decision: RolloutDecision): RolloutDecision {
  const { snapshot, inFlight, offered } = context;
  const why = stalledReason(snapshot);
  if (why === null || decision.kind !== 'wait') return decision;
  const stalled = new Set(snapshot.stalledChecks?.map(({ nodeId }) => nodeId));
  const othersBusy = offered.length > 0 || inFlight.some(({ nodeId }) => !stalled.has(nodeId));
  const othersDue =
    snapshot.rollout.strategy === 'all_at_once' && snapshot.nodes.some((row) => row.status === 'pending');
  const reasons = [why, ...decision.reasons.filter(({ code }) => code !== why.code && code !== 'pausing')];
  if (othersBusy || othersDue) return { ...decision, reasons };
  return { kind: 'pause', status: 'paused', reason: why, reasons };
}
