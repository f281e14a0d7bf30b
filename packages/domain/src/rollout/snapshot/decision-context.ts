import type { Reason } from '../../reasons/reasons.ts';
import { isEndedNode, isInFlight } from '../../state/node-upgrade-status.ts';
import { type EffectiveControls, effectiveControls } from '../../state/rollout-control.ts';
import { OFFER_AGAIN_AFTER_MS } from './rollout-decision.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from './rollout-snapshot.ts';

/** A snapshot plus the derived values that every rule needs, computed once per decision. */
export interface DecisionContext {
  readonly snapshot: RolloutSnapshot;
  /** Epoch milliseconds. */
  readonly now: number;
  readonly controls: EffectiveControls;
  readonly inFlight: readonly RolloutNodeFacts[];
  /** Rows with an outstanding offer. */
  readonly offered: readonly RolloutNodeFacts[];
}

export function decisionContext(snapshot: RolloutSnapshot, now: number): DecisionContext {
  return {
    snapshot,
    now,
    controls: effectiveControls(snapshot.controls),
    inFlight: snapshot.nodes.filter((row) => isInFlight(row.status)),
    offered: snapshot.nodes.filter((row) => isOffered(row, now)),
  };
}

/** Whether a person or the rollout's own settings override the threshold and the chain gate. */
export function isForced({ snapshot, controls }: Pick<DecisionContext, 'snapshot' | 'controls'>): boolean {
  return snapshot.rollout.forceContinue || controls.force !== null;
}

/** Whether a child workflow should be started for the row: its requested attempt has not started. */
export function wantsAttempt(row: RolloutNodeFacts): boolean {
  if (isInFlight(row.status)) return false;
  // Every row starts out wanting its first attempt, so the counters cannot show the retry of a skipped one.
  if (row.status === 'skipped') return row.statusReason === 'retry_by_operator';
  return row.status === 'pending' || row.requestedAttempt > row.attemptCount;
}

/** Whether the row's attempt is suspended: its agent stopped reporting, and the state of the host is unknown. */
export function hasUnknownOutcome({
  status,
  statusReason,
}: Pick<RolloutNodeFacts, 'status' | 'statusReason'>): boolean {
  return status === 'skipped' && statusReason === 'outcome_unknown';
}

/** Number of the attempt that a start of this row would be. */
export function nextAttempt(row: RolloutNodeFacts): number {
  return Math.max(row.requestedAttempt, row.attemptCount + 1);
}

/** Whether the row has an offer that a child workflow may still take. It counts as about to be in flight. */
export function isOffered(row: RolloutNodeFacts, now: number): boolean {
  return wantsAttempt(row) && row.offeredAt !== null && now - row.offeredAt < OFFER_AGAIN_AFTER_MS;
}

/**
 * Whether the row counts as failed. An automatic rollback by the agent does; one that an operator requested does not.
 */
export function isFailure({ status, attemptDirection }: RolloutNodeFacts): boolean {
  return status === 'failed' || (status === 'rolled_back' && attemptDirection === 'upgrade');
}

/** Whether the row has finished and is not about to start again. */
export function isSettled(row: RolloutNodeFacts, now: number): boolean {
  return isEndedNode(row.status) && !isOffered(row, now);
}

/** When the earliest outstanding offer expires; null when there is none. */
export function earliestOfferExpiry(rows: readonly RolloutNodeFacts[], now: number): number | null {
  let earliest: number | null = null;
  for (const row of rows) {
    if (row.offeredAt === null || !isOffered(row, now)) continue;
    const lapse = row.offeredAt + OFFER_AGAIN_AFTER_MS;
    if (earliest === null || lapse < earliest) earliest = lapse;
  }
  return earliest;
}

/** The `detail` of a pause for failures, because whoever is notified of it may see nothing else. */
export function latestFailure(rows: readonly RolloutNodeFacts[]): Reason['params'] {
  const [latest] = rows.filter(isFailure).sort((a, b) => (b.endedAt ?? 0) - (a.endedAt ?? 0));
  const line = latest?.error?.split('\n')[0];
  return line ? { detail: `On ${latest.nodeId}: ${line.replace(/\.?$/, '.')}` } : {};
}
