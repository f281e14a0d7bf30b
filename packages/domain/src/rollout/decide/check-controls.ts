import { hasMainProcess } from '../../health/health-criteria.ts';
import type { HealthInput } from '../../health/health-input.ts';
import type { HealthVerdict } from '../../health/health-verdict.ts';
import { readingsOfCheck } from '../../health/stops-by-hand.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { effectiveControls, type RolloutControl } from '../../state/rollout-control.ts';
import { isEndedRollout, type RolloutDirection, type RolloutStatus } from '../../state/rollout-status.ts';

export interface StalledFacts {
  readonly nodeId: string;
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
  { nodeId, stalledAt, direction, rolloutStatus }: StalledFacts,
  controls: readonly RolloutControl[],
): HealthVerdict {
  const { cancel, rollback } = effectiveControls(controls);
  const undo = direction === 'upgrade' ? rollback : null;
  if (undo && undo.createdAt >= stalledAt) return { kind: 'failed', reasons: verdict.reasons };
  if (undo || cancel || isEndedRollout(rolloutStatus)) return withoutResult(verdict.reasons);
  const force = controls.findLast((one) => one.kind === 'force' && (one.nodeId ?? nodeId) === nodeId);
  if (force === undefined || force.createdAt < stalledAt) return verdict;
  return { kind: 'healthy', reason: reason('passed_by_operator', { actor: force.actor }), catchingUp: false };
}

/**
 * Whether a cancel ends a check that is still waiting. At a fork, a node that runs is not undone whatever its check
 * finds, and the wait would keep a fixed release from its chain. The check first gets the time that it needs to pass.
 */
export function endsAtCancel(input: HealthInput): boolean {
  const { policy, now, commandEndedAt } = input;
  if (policy.kind !== 'fork' || now < commandEndedAt + policy.waitMs + policy.graceMs) return false;
  const last = readingsOfCheck(input).at(-1);
  return last !== undefined && (hasMainProcess(last) || last.activating === true);
}

/** Ends a check, and leaves its node as it is. */
export function withoutResult(reasons: readonly Reason[]): HealthVerdict {
  return { kind: 'failed', reasons: [reason('health_check_abandoned'), ...reasons] };
}

/** Whether a check with these reasons ended without a result, so that its node must not be stopped. */
export function isAbandoned(reasons: readonly Reason[]): boolean {
  return reasons[0]?.code === 'health_check_abandoned';
}
