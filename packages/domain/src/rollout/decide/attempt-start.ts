import { type Reason, reason } from '../../reasons/reasons.ts';
import { effectiveControls } from '../../state/effective-controls.ts';
import { isInFlight } from '../../state/node-upgrade-status.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { purposeOf } from '../gates/start-gate.ts';
import { selectStarts } from '../gates/start-gates.ts';
import { decisionContext } from '../snapshot/decision-context.ts';
import { OFFER_AGAIN_AFTER_MS } from '../snapshot/rollout-decision.ts';
import { nextAttempt, wantsAttempt } from '../snapshot/rollout-rows.ts';
import type { RolloutFacts, RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';

export interface AttemptStartFacts {
  readonly rollout: Pick<RolloutFacts, 'status' | 'direction'>;
  readonly controls: readonly RolloutControl[];
  readonly row: RolloutNodeFacts;
  /** The attempt that the child workflow was started for. */
  readonly attempt: number;
  /** Epoch milliseconds, by the clock that stamped the offer. */
  readonly now: number;
}

export type AttemptStart =
  | { readonly kind: 'start' }
  /** This attempt is already running (a child workflow started twice, or a worker was killed): just continue. */
  | { readonly kind: 'under_way' }
  | { readonly kind: 'refused'; readonly reason: Reason };

function refused(why: Reason): AttemptStart {
  return { kind: 'refused', reason: why };
}

/**
 * Called by a child workflow's first step, in the transaction that moves the row to `in_progress`. An offer may be
 * taken long after it was made, so controls requested since then must be checked here too. An expired offer no longer
 * reserves a slot: another node may have it by now, and a late start would exceed the limit. A refused child exits at
 * once and leaves the row unchanged, to be offered again later.
 */
export function evaluateAttemptStart({ rollout, controls, row, attempt, now }: AttemptStartFacts): AttemptStart {
  if (isInFlight(row.status) && row.attemptCount === attempt) return { kind: 'under_way' };
  if (!wantsAttempt(row) || nextAttempt(row) !== attempt) return refused(reason('superseded'));
  if (row.offeredAt !== null && now - row.offeredAt >= OFFER_AGAIN_AFTER_MS) return refused(reason('superseded'));
  // The rollout's offers enforce the order of batches, so a skipped node does not start without one.
  if (row.status === 'skipped' && row.offeredAt === null) return refused(reason('superseded'));
  if (row.attemptDirection !== rollout.direction) return refused(reason('superseded'));
  const { cancel, rollback, pause } = effectiveControls(controls);
  if (cancel || rollout.status === 'canceled') return refused(reason('canceling', { count: 0 }));
  if (rollback && rollout.direction === 'upgrade') return refused(reason('rollback_draining', { count: 0 }));
  const isRetry = row.status !== 'pending' && rollout.direction === 'upgrade';
  // A pause sent manually to a finished rollout is ignored: nobody could lift it, and the retry would be offered
  // forever.
  if (!isRetry && pause && !isEndedRollout(rollout.status)) return refused(reason('pausing', { count: 0 }));
  return { kind: 'start' };
}

/** The ids of those rows that the gates still allow at the moment of their start, when offers hold no slot. */
export function selectAtStart(snapshot: RolloutSnapshot, rows: readonly RolloutNodeFacts[], now: number): string[] {
  const context = { ...decisionContext(snapshot, now), offered: [] };
  const { direction, batchSize } = snapshot.rollout;
  const most = direction === 'rollback' ? batchSize - context.inFlight.length : rows.length;
  const candidates = rows.map((row) => ({ row, purpose: purposeOf(row) }));
  return selectStarts(candidates, context, [], most).chosen.map(({ nodeId }) => nodeId);
}
