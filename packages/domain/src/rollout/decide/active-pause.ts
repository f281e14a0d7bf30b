import { REASONS, type Reason, type ReasonCode, reason } from '../../reasons/reasons.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import { catchUpTimedOut, chainHaltedReason, regressionPause } from '../gates/chain-gates.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { stalledReason } from '../snapshot/health-holds.ts';
import { canaryPauseReason } from '../strategy/canary.ts';
import { thresholdBreach } from './failure-threshold.ts';
import { rollbackFailed } from './rollout-outcome.ts';

const OVER_A_LIMIT: readonly string[] = ['failure_threshold_exceeded', 'max_failures_exceeded', 'failure_class_limit'];

/** The pauses that `force` lifts, because it overrides their cause. */
const LIFTED_BY_FORCE: readonly string[] = [...OVER_A_LIMIT, 'rollback_failed', 'chain_halted', 'upgrade_regressed'];

/** Whether the text is the code of a reason. */
export function isReasonCode(code: string | null): code is ReasonCode {
  return code !== null && Object.hasOwn(REASONS, code);
}

/** The reason for a control, with the parameters that its message in `reasons.ts` needs. */
export function controlReason(code: ReasonCode, control: RolloutControl | null): Reason {
  return reason(code, { actor: control?.actor ?? 'an operator', why: control?.reason ?? 'no reason given' });
}

/**
 * Whether the rollout's pause was lifted by something newer than it: a resume, or a force where force counts. A pause
 * for a stalled health check ends with that check.
 */
function isLifted({ snapshot, controls }: DecisionContext): boolean {
  const { statusChangedAt, statusReason } = snapshot.rollout;
  if (statusReason === 'health_check_stalled') return stalledReason(snapshot) === null;
  // A resume in the same millisecond counts, since the cause of the pause is evaluated again anyway.
  const resumed = controls.resume !== null && controls.resume.createdAt >= statusChangedAt;
  const forced = controls.force !== null && controls.force.createdAt >= statusChangedAt;
  return resumed || (forced && LIFTED_BY_FORCE.includes(statusReason ?? ''));
}

function reasonAgain(context: DecisionContext): Reason {
  const code = context.snapshot.rollout.statusReason;
  if (OVER_A_LIMIT.includes(code ?? '')) return thresholdBreach(context) ?? reason('failures_retried');
  if (code === 'rollback_failed') return rollbackFailed(context.snapshot.nodes);
  if (code === 'chain_halted') return chainHaltedReason(context);
  if (code === 'upgrade_regressed') return regressionPause(context) ?? reason(code, { node: 'An upgraded node' });
  if (code === 'catch_up_timed_out') return catchUpTimedOut(context);
  if (code === 'health_check_stalled') return stalledReason(context.snapshot) ?? reason(code);
  const ofCanaries = code === null ? null : canaryPauseReason(code, context);
  if (ofCanaries) return ofCanaries;
  if (isReasonCode(code) && code !== 'paused_by_operator') return reason(code);
  const lastPause = context.snapshot.controls.findLast((control) => control.kind === 'pause');
  return controlReason('paused_by_operator', lastPause ?? null);
}

/**
 * Why the rollout is or must be paused regardless of its nodes: an operator's pause, or any earlier pause that has not
 * been lifted. The reason stays the same on every call.
 */
export function activePause(context: DecisionContext): Reason | null {
  if (context.controls.pause) return controlReason('paused_by_operator', context.controls.pause);
  if (context.snapshot.rollout.status !== 'paused' || isLifted(context)) return null;
  return reasonAgain(context);
}

/**
 * Whether one pause follows another without a run between them: a stalled check has failed, or a resume has met the same
 * obstacle. That resume must not take effect later, when its sender has been told that the rollout waits for them.
 */
export function isNewPause({ rollout, controls }: DecisionContext['snapshot'], { code }: Reason): boolean {
  const wasResumed = controls.some(({ kind, createdAt }) => kind === 'resume' && createdAt >= rollout.statusChangedAt);
  return rollout.status === 'paused' && (wasResumed || (code !== rollout.statusReason && code !== 'failures_retried'));
}
