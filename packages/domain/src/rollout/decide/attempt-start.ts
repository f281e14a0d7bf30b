import type { StageState } from '../../fork/staging.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isInFlight } from '../../state/node-upgrade-status.ts';
import { effectiveControls, type RolloutControl } from '../../state/rollout-control.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { purposeOf } from '../gates/start-gate.ts';
import { selectStarts } from '../gates/start-gates.ts';
import { decisionContext, isOffered, nextAttempt, wantsAttempt } from '../snapshot/decision-context.ts';
import { freeSlots } from '../snapshot/drain.ts';
import { OFFER_AGAIN_AFTER_MS, type RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { RolloutFacts, RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';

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
  const most = snapshot.rollout.direction === 'rollback' ? freeSlots(context) : rows.length;
  const candidates = rows.map((row) => ({ row, purpose: purposeOf(row) }));
  return selectStarts(candidates, context, [], most).chosen.map(({ nodeId }) => nodeId);
}

/** A node in another state still has to download, and the waves keep those downloads apart. */
const READY: readonly (StageState | null | undefined)[] = ['staged', 'armed', 'activated'];

/** Whether the rollout commands its staged nodes itself, all together, instead of offering them in waves. */
export function startsTogether({ stage, strategy, direction, leaderId }: RolloutFacts): boolean {
  return stage === true && STRATEGIES[strategy].inOneBatch && direction === 'upgrade' && !leaderId;
}

/**
 * Extends a decision that starts first attempts to every staged node of their batch that the gates let through. The
 * decision's other nodes keep their slots. Nothing starts if the decision starts no first attempt, so a pause, a cancel
 * and a failure limit apply as they do to a wave.
 * @param decision what `decideNext` returns for this snapshot and time
 * @param most the largest number of nodes to select
 * @returns node ids
 */
export function selectStagedStarts(
  snapshot: RolloutSnapshot,
  decision: RolloutDecision,
  now: number,
  most: number,
): string[] {
  if (decision.kind !== 'run' || !startsTogether(snapshot.rollout)) return [];
  const decided = new Set(decision.nodes.map(({ nodeId }) => nodeId));
  const pending = snapshot.nodes.filter((row) => row.status === 'pending' && !isOffered(row, now));
  const batch = pending.find(({ nodeId }) => decided.has(nodeId))?.batchIndex;
  const staged = pending.filter((row) => row.batchIndex === batch && READY.includes(row.stageState));
  const stagedIds = new Set(staged.map(({ nodeId }) => nodeId));
  const others = decision.nodes.filter(({ nodeId }) => !stagedIds.has(nodeId));
  const candidates = staged.map((row) => ({ row, purpose: 'upgrade' as const }));
  const { chosen } = selectStarts(candidates, decisionContext(snapshot, now), others, others.length + most);
  return chosen.map(({ nodeId }) => nodeId);
}
