import { type Reason, type ReasonCode, reason } from '../../reasons/reasons.ts';
import { isEndedRollout, ROLLOUT_TRANSITIONS, type RolloutStatus } from '../../state/rollout-status.ts';
import { canTransition } from '../../state/transition.ts';
import { standingTrustHolds } from '../gates/trust.ts';
import { type DecisionContext, decisionContext, wantsAttempt } from '../snapshot/decision-context.ts';
import { drain, earliest, underwayCount, waitForUnderway } from '../snapshot/drain.ts';
import { pauseIfStalled } from '../snapshot/health-holds.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import { followsLeader, type RolloutFacts, type RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { controlReason, isReasonCode } from './active-pause.ts';
import { decideRollback } from './decide-rollback.ts';
import { decideUpgrade, NOTHING, selectRetries } from './decide-upgrade.ts';
import { endOfRollback, endOfUpgrade, SUMMARIES, withUnknownOutcomes } from './rollout-outcome.ts';
import { rollbackIsDue } from './silent-attempts.ts';

/** The fallback reason for a finished rollout that recorded none. */
const DEFAULT_END: Readonly<Partial<Record<RolloutStatus, ReasonCode>>> = {
  completed: 'all_nodes_ended',
  failed: 'internal_error',
  canceled: 'canceled_by_operator',
  rolled_back: 'rollback_completed',
};

function endReason({ snapshot, controls }: DecisionContext): Reason {
  const { status, statusReason } = snapshot.rollout;
  const code = isReasonCode(statusReason) ? statusReason : (DEFAULT_END[status] ?? 'internal_error');
  if (code === 'canceled_by_operator') return withUnknownOutcomes(controlReason(code, controls.cancel), snapshot.nodes);
  return SUMMARIES[code]?.(snapshot.nodes, snapshot.troubled) ?? reason(code);
}

/** The better end of a rollout that failed only for its nodes, once retries have repaired them; otherwise null. */
function repairedEnd({ snapshot }: DecisionContext): RolloutDecision | null {
  const { status, statusReason, direction } = snapshot.rollout;
  if (status !== 'failed' || !isReasonCode(statusReason) || SUMMARIES[statusReason] === undefined) return null;
  const end = direction === 'rollback' ? endOfRollback(snapshot) : endOfUpgrade(snapshot);
  // A rollout that still owes a retry cannot be finalized as completed.
  return end.status === 'rolled_back' || (end.status === 'completed' && !snapshot.nodes.some(wantsAttempt))
    ? end
    : null;
}

/** A finished rollout stays finished. Only retries that an operator requested still run, and never after a cancel. */
function decideEnded(context: DecisionContext): RolloutDecision {
  const { status } = context.snapshot.rollout;
  if (status !== 'canceled') {
    // A cancel that arrived as the rollout ended leaves its status, but every child would refuse to start.
    const { chosen, waiting, until } = context.controls.cancel ? NOTHING : selectRetries(context);
    if (chosen.length > 0) return { kind: 'run', status, nodes: chosen, reasons: waiting };
    if (underwayCount(context) > 0 || waiting.length > 0) return waitForUnderway(context, status, waiting, until);
  }
  return repairedEnd(context) ?? { kind: 'finish', status, reason: endReason(context) };
}

function beginRollback(context: DecisionContext): RolloutDecision {
  const draining = reason('rollback_draining', { count: underwayCount(context) });
  const why = controlReason('rollback_by_operator', context.controls.rollback);
  return drain(context, context.snapshot.rollout.status, [draining], { kind: 'roll_back', reason: why });
}

/** Finishes a canceled rollout once nothing is in progress. A node is never interrupted mid-upgrade. */
function cancel(context: DecisionContext): RolloutDecision {
  const canceling = reason('canceling', { count: underwayCount(context) });
  const why = withUnknownOutcomes(
    controlReason('canceled_by_operator', context.controls.cancel),
    context.snapshot.nodes,
  );
  return drain(context, context.snapshot.rollout.status, [canceling], {
    kind: 'finish',
    status: 'canceled',
    reason: why,
  });
}

/** A component that waits for its turn. It reports the trust rules, because they keep it from being staged. */
function decideQueued({ trust = null, overrides }: RolloutSnapshot, now: number): RolloutDecision {
  const holds = trust === null ? [] : standingTrustHolds(trust, overrides, now);
  const reasons = [reason('component_queued'), ...holds.map((hold) => hold.reason)];
  return { kind: 'wait', status: 'pending', until: earliest(...holds.map(({ until }) => until ?? null)), reasons };
}

/** Its leader starts its attempts and sets its status. */
function decideFollower(context: DecisionContext): RolloutDecision {
  const { status } = context.snapshot.rollout;
  if (isEndedRollout(status)) return { kind: 'finish', status, reason: endReason(context) };
  return { kind: 'wait', status, until: null, reasons: [reason('component_follows')] };
}

/** A start first sets the rollout to `running`, since only `running` and `canceled` can follow `pending`. */
function decidePending({ snapshot, controls: { start }, now }: DecisionContext): RolloutDecision {
  if (start === null && snapshot.rollout.groupFailurePolicy) return decideQueued(snapshot, now);
  if (start === null) return { kind: 'wait', status: 'pending', until: null, reasons: [reason('not_started')] };
  const reasons = [reason('started_by_operator', { actor: start.actor })];
  return { kind: 'wait', status: 'running', until: now, reasons };
}

/** A resumed rollout with nothing left to do passes through `running`, because it cannot complete from `paused`. */
function throughRunning(context: DecisionContext, decision: RolloutDecision): RolloutDecision {
  const { status } = context.snapshot.rollout;
  if (decision.kind !== 'finish' || status !== 'paused') return decision;
  if (canTransition(ROLLOUT_TRANSITIONS, status, decision.status)) return decision;
  const by = context.controls.resume ?? context.controls.force;
  const reasons = [reason('resumed_by_operator', { actor: by?.actor ?? 'an operator' })];
  return { kind: 'wait', status: 'running', until: context.now, reasons };
}

/**
 * What the rollout does next, from its rows alone. Pure: the same snapshot and time always give the same decision, so
 * the workflow, the plan, the dashboard and the simulation all use it.
 *
 * The caller applies the decision. `run`: write `offeredAt` of the nodes and start their child workflows. `roll_back`:
 * set the direction to `rollback` and the status to `running`, and request the next attempt of every succeeded node, in
 * that direction and with its offer cleared; a retry that has not started is dropped. `wait` with `until` equal to now:
 * write the status and decide again.
 * @param now epoch milliseconds
 */
export function decideNext(snapshot: RolloutSnapshot, now: number): RolloutDecision {
  const context = decisionContext(snapshot, now);
  const { rollout } = snapshot;
  if (followsLeader(rollout) && rollout.status !== 'pending') return decideFollower(context);
  if (rollbackIsDue(rollout, context.controls)) return beginRollback(context);
  if (isEndedRollout(rollout.status)) return decideEnded(context);
  if (context.controls.cancel) return cancel(context);
  if (rollout.status === 'pending') return decidePending(context);
  if (rollout.direction === 'rollback')
    return throughRunning(context, pauseIfStalled(context, decideRollback(context)));
  if (!rollout.targetsResolved) {
    return { kind: 'wait', status: 'running', until: null, reasons: [reason('targets_unresolved')] };
  }
  return throughRunning(context, pauseIfStalled(context, decideUpgrade(context)));
}

/**
 * Whether the rollout's decisions stay the same without these two kinds of rows, which are most of a large one:
 *
 * - Untouched pending rows after the front, which is the first batch that has a pending row.
 * - While any row is unfinished: succeeded rows from batch 1 to the front that started more than `PACE_MS` ago, and
 *   before the latest start in those batches. The snapshot has their number as `succeededNotLoaded`.
 *
 * Staging, a rollback and the summary of a finished rollout read every row.
 */
export function decidesByBatch({ strategy, stage, activation = 'rollout', direction, status }: RolloutFacts): boolean {
  if (STRATEGIES[strategy].inOneBatch || stage || activation !== 'rollout') return false;
  return direction === 'upgrade' && (status === 'running' || status === 'paused');
}
