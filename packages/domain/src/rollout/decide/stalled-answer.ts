import type { HealthVerdict } from '../../health/health-verdict.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { effectiveControls } from '../../state/effective-controls.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import { isEndedRollout, type RolloutDirection, type RolloutStatus } from '../../state/rollout-status.ts';

export interface StalledFacts {
  /** When the check started waiting for an operator, in epoch milliseconds. */
  readonly stalledAt: number;
  readonly direction: RolloutDirection;
  readonly rolloutStatus: RolloutStatus;
}

/**
 * How an operator's controls resolve a stalled health check: `force` accepts the node, `rollback` rolls it back, and
 * `cancel` leaves it as it is. Only a control sent after the stall may accept or stop the node, since whoever sent an
 * earlier one did not know about the stall. A finished rollout no longer waits for an operator.
 */
export function answerToStall(
  verdict: Extract<HealthVerdict, { kind: 'stalled' }>,
  { stalledAt, direction, rolloutStatus }: StalledFacts,
  controls: readonly RolloutControl[],
): HealthVerdict {
  const { force, cancel, rollback } = effectiveControls(controls);
  const undo = direction === 'upgrade' ? rollback : null;
  if (undo && undo.createdAt >= stalledAt) return { kind: 'failed', reasons: verdict.reasons };
  if (undo || cancel || isEndedRollout(rolloutStatus)) {
    return { kind: 'failed', reasons: [reason('health_check_abandoned'), ...verdict.reasons] };
  }
  if (force === null || force.createdAt < stalledAt) return verdict;
  return { kind: 'healthy', reason: reason('passed_by_operator', { actor: force.actor }), catchingUp: false };
}

/** Whether a check with these reasons ended without a result, so that its node must not be stopped. */
export function isAbandoned(reasons: readonly Reason[]): boolean {
  return reasons[0]?.code === 'health_check_abandoned';
}
