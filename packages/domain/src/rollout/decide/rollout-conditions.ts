import type { Condition } from '../../conditions/condition.ts';
import { asksForApproval } from '../../reasons/approval-reasons.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isEndedRollout, type RolloutStatus } from '../../state/rollout-status.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import { SUMMARIES } from './rollout-outcome.ts';

export interface OutcomeFacts {
  readonly status: RolloutStatus;
  /** Once the rollout has ended, this is the summary of its nodes. */
  readonly statusReason: Reason | null;
  readonly failedNodes: number;
  readonly waitingFor: readonly Reason[];
  /** It moves on without a person, whatever its status says: an attempt runs, or a request is being carried out. */
  readonly isBusy: boolean;
  /** A node that has the release went wrong after its health check. */
  readonly regression: Reason | null;
  /** A node that should run was down at the fork or was left down by its agent, and has not run the release yet. */
  readonly lacksNode?: boolean;
}

export type RolloutConditions = Readonly<Record<'Succeeded' | 'NeedsOperator', Condition>>;

/**
 * `Succeeded`: every node that needed the release has it, and none has gone wrong since. A node that was deliberately
 * left stopped has it too. The answer is unknown while the rollout can still change nodes.
 *
 * `NeedsOperator`: the rollout does not go on until a person acts.
 */
export function rolloutConditions(facts: OutcomeFacts): RolloutConditions {
  return { Succeeded: succeeded(facts), NeedsOperator: needsOperator(facts) };
}

function succeeded({ status, statusReason, failedNodes, isBusy, regression, lacksNode }: OutcomeFacts): Condition {
  if (isBusy || !isEndedRollout(status)) return { status: 'unknown', reason: null };
  // The command that asked for a rollback counts it as done, unless it hears of this.
  if (status === 'rolled_back' && lacksNode && statusReason)
    return { status: 'false', reason: { ...statusReason, params: { ...statusReason.params, keeps_node_down: 1 } } };
  if (status !== 'completed' || failedNodes > 0) return { status: 'false', reason: statusReason };
  if (regression) return { status: 'false', reason: regression };
  return { status: lacksNode || statusReason?.params.not_upgraded ? 'false' : 'true', reason: statusReason };
}

function needsOperator({ status, statusReason, waitingFor, isBusy }: OutcomeFacts): Condition {
  if (isBusy || isEndedRollout(status)) return { status: 'false', reason: null };
  if (status === 'paused') return { status: 'true', reason: statusReason };
  const approval = waitingFor.find(({ code }) => asksForApproval(code));
  if (approval) return { status: 'true', reason: approval };
  const awaitsStart = status === 'pending' && !waitingFor.some(({ code }) => code === 'component_queued');
  return awaitsStart ? { status: 'true', reason: reason('not_started') } : { status: 'false', reason: null };
}

/** Whether it did not succeed for more than skipped nodes. A pinned or offline node says nothing about the release. */
export function castsDoubtOnRelease(facts: OutcomeFacts): boolean {
  return succeeded({ ...facts, statusReason: null, lacksNode: false }).status === 'false';
}

/** Brings stored facts up to date. Whoever has just sent a retry or a resume must not get the answer from before it. */
export function afterDecision(stored: OutcomeFacts, next: RolloutDecision): OutcomeFacts {
  if (next.kind === 'finish' && isEndedRollout(stored.status)) {
    if (SUMMARIES[next.reason.code] === undefined) return stored;
    const failedNodes = Number(next.reason.params.failed ?? 0);
    return { ...stored, status: next.status, statusReason: next.reason, failedNodes, isBusy: false };
  }
  if (next.kind === 'finish' || next.kind === 'roll_back') return { ...stored, isBusy: true };
  const follows = next.reasons.some(({ code }) => code === 'component_follows');
  const isAtWork = isEndedRollout(next.status) || (next.status === 'paused' && next.kind !== 'pause' && !follows);
  return { ...stored, waitingFor: next.reasons, isBusy: isAtWork || next.status !== stored.status };
}
