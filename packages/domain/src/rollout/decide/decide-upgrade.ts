import { type Reason, type ReasonCode, reason } from '../../reasons/reasons.ts';
import { NEXT_WAVE_MS, roomInWave } from '../batching/wave.ts';
import type { StartCandidate } from '../gates/start-gate.ts';
import { type GateSelection, selectStarts } from '../gates/start-gates.ts';
import { regressionPause } from '../gates/upgraded-nodes.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { drain, earliest, underwayCount, underwayReasons } from '../snapshot/drain.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import { earliestOfferExpiry, isOffered, isSettled, wantsAttempt } from '../snapshot/rollout-rows.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type BatchVerdict, GO } from '../strategy/rollout-strategy.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { activePause } from './active-pause.ts';
import { NOTHING, selectRetries } from './decide-retries.ts';
import { thresholdBreach } from './failure-threshold.ts';
import { allNodesEnded, noEligibleTargets } from './rollout-outcome.ts';

/** Rows with a requested attempt that has not been offered, in start order. */
function startable(context: DecisionContext, accept: (row: RolloutNodeFacts) => boolean): RolloutNodeFacts[] {
  return context.snapshot.nodes.filter((row) => wantsAttempt(row) && !isOffered(row, context.now) && accept(row));
}

/** The lowest batch with an unfinished row; null when every row has finished. `retried` counts as unfinished. */
export function currentBatch(
  { snapshot, now }: { readonly snapshot: Pick<RolloutSnapshot, 'nodes'>; readonly now: number },
  retried: ReadonlySet<string>,
): number | null {
  let current: number | null = null;
  for (const row of snapshot.nodes) {
    const open = !isSettled(row, now) || retried.has(row.nodeId);
    if (open && (current === null || row.batchIndex < current)) current = row.batchIndex;
  }
  return current;
}

interface Turn {
  readonly verdict: BatchVerdict;
  readonly selection: GateSelection;
}

/** What the current batch may start now. A batch starts only when all earlier ones have finished. */
function takeTurn(context: DecisionContext, retries: GateSelection): Turn {
  const retried = new Set(retries.chosen.map((node) => node.nodeId));
  const batch = currentBatch(context, retried);
  if (batch === null) return { verdict: GO, selection: NOTHING };
  const verdict = STRATEGIES[context.snapshot.rollout.strategy].beforeBatch(context, batch);
  if (verdict.kind !== 'go') return { verdict, selection: NOTHING };
  const rows = startable(context, (row) => row.status === 'pending' && row.batchIndex === batch);
  const candidates = rows.map((row): StartCandidate => ({ row, purpose: 'first' }));
  const room = roomInWave(context.snapshot.nodes, context.now);
  if (room === 0 && rows.length > 0) return { verdict, selection: { ...NOTHING, until: context.now + NEXT_WAVE_MS } };
  return { verdict, selection: selectStarts(candidates, context, retries.chosen, room) };
}

/** Pause reasons that mean "this release fails here". An operator's pause and a halted chain do not. */
const FAILURES: readonly ReasonCode[] = [
  'failure_threshold_exceeded',
  'max_failures_exceeded',
  'failure_class_limit',
  'canary_failed',
  'canary_not_proven',
  'canary_unhealthy',
];

/**
 * The rollout pauses because of `hold` until an operator decides. In a group whose failure policy decides instead, a
 * failing rollout fails at once.
 */
function standStill({ snapshot }: DecisionContext, hold: Reason, reasons: readonly Reason[]): RolloutDecision {
  const policy = snapshot.rollout.groupFailurePolicy ?? 'manual';
  if (policy !== 'manual' && FAILURES.includes(hold.code)) return { kind: 'finish', status: 'failed', reason: hold };
  return { kind: 'pause', status: 'paused', reason: hold, reasons };
}

/**
 * Starts nothing new because of `hold`. Running attempts finish and retries continue, then the rollout pauses.
 * @param others other reasons that block nodes of the current batch, which remain when `hold` clears
 */
function holdBack(
  context: DecisionContext,
  hold: Reason,
  retries: GateSelection,
  others: readonly Reason[] = [],
): RolloutDecision {
  const status = context.snapshot.rollout.status === 'paused' ? 'paused' : 'running';
  const reasons = [hold, ...retries.waiting, ...others];
  if (retries.chosen.length > 0) return { kind: 'run', status, nodes: retries.chosen, reasons };
  const pausing = status === 'paused' ? [] : [reason('pausing', { count: underwayCount(context) })];
  return drain(context, status, [...pausing, ...reasons], standStill(context, hold, reasons), retries.until);
}

/** Finishes an upgrade whose nodes are all done, with failures within the threshold, forced or acknowledged. */
function finish({ snapshot: { nodes } }: DecisionContext): RolloutDecision {
  const skipped = nodes.filter((row) => row.status === 'skipped');
  const nothingToDo = skipped.every((row) => row.statusReason === 'already_at_target');
  // Skipping every node is not a success, unless they all ran the target already.
  if (skipped.length === nodes.length && !(nodes.length > 0 && nothingToDo)) {
    return { kind: 'finish', status: 'failed', reason: noEligibleTargets(nodes) };
  }
  return { kind: 'finish', status: 'completed', reason: allNodesEnded(nodes) };
}

/** The next step of a rollout that is started and neither canceled nor rolling back. */
export function decideUpgrade(context: DecisionContext): RolloutDecision {
  const retries = selectRetries(context);
  const paused = activePause(context);
  if (paused) return holdBack(context, paused, retries);
  const { verdict, selection } = takeTurn(context, retries);
  const stopped =
    verdict.kind === 'stop' ? verdict.reason : (thresholdBreach(context) ?? selection.stop ?? retries.stop);
  if (stopped) return holdBack(context, stopped, retries, selection.waiting);
  const nodes = [...retries.chosen, ...selection.chosen];
  const waiting = [...retries.waiting, ...selection.waiting, ...(verdict.kind === 'wait' ? verdict.reasons : [])];
  if (nodes.length > 0) return { kind: 'run', status: 'running', nodes, reasons: waiting };
  const reasons = [...underwayReasons(context), ...waiting];
  if (reasons.length === 0) {
    const regressed = regressionPause(context);
    return regressed ? holdBack(context, regressed, retries) : finish(context);
  }
  const until = earliest(
    verdict.kind === 'wait' ? verdict.until : null,
    earliestOfferExpiry(context.offered, context.now),
    retries.until,
    selection.until,
  );
  return { kind: 'wait', status: 'running', until, reasons };
}
