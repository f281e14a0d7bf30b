import { type Reason, type ReasonCode, reason } from '../../reasons/reasons.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { nextWaveMs, roomInWave } from '../batching/wave.ts';
import { regressionPause } from '../gates/chain-gates.ts';
import { purposeOf, type StartCandidate } from '../gates/start-gate.ts';
import { type GateSelection, selectStarts } from '../gates/start-gates.ts';
import {
  type DecisionContext,
  earliestOfferExpiry,
  isOffered,
  isSettled,
  wantsAttempt,
} from '../snapshot/decision-context.ts';
import { drain, earliest, freeSlots, underwayCount, underwayReasons } from '../snapshot/drain.ts';
import type { NodeToRun, RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type BatchVerdict, GO } from '../strategy/rollout-strategy.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { activePause } from './active-pause.ts';
import { thresholdBreach } from './failure-threshold.ts';
import { endOfUpgrade } from './rollout-outcome.ts';

export const NOTHING: GateSelection = { chosen: [], waiting: [], stop: null, until: null };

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
  const candidates = rows.map((row): StartCandidate => ({ row, purpose: 'upgrade' }));
  const room = roomInWave(context.snapshot.nodes, context.now);
  if (room === 0 && rows.length > 0) {
    return { verdict, selection: { ...NOTHING, until: context.now + nextWaveMs(context.snapshot.nodes.length) } };
  }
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
    return regressed ? holdBack(context, regressed, retries) : endOfUpgrade(context.snapshot);
  }
  const until = earliest(
    verdict.kind === 'wait' ? verdict.until : null,
    earliestOfferExpiry(context.offered, context.now),
    retries.until,
    selection.until,
  );
  return { kind: 'wait', status: 'running', until, reasons };
}

function merge(first: GateSelection, second: GateSelection): GateSelection {
  return {
    chosen: [...first.chosen, ...second.chosen],
    waiting: [...first.waiting, ...second.waiting],
    stop: first.stop ?? second.stop,
    until: earliest(first.until, second.until),
  };
}

/**
 * Batches run in order and never overlap, so a batch waits for earlier pending nodes and for any other active batch.
 */
function isTurnOf(batch: number, { snapshot, inFlight, offered }: DecisionContext): boolean {
  if (snapshot.nodes.some((row) => row.status === 'pending' && row.batchIndex < batch)) return false;
  return [...inFlight, ...offered].every((row) => row.batchIndex === batch);
}

/** The skipped nodes of one batch that the strategy and the gates allow to start. */
function selectOfBatch(
  context: DecisionContext,
  batch: number,
  rows: readonly RolloutNodeFacts[],
  before: readonly NodeToRun[],
): GateSelection {
  const { rollout } = context.snapshot;
  const strategy = STRATEGIES[rollout.strategy];
  // Nobody can resume or approve a rollout that has ended; `controlVerdict` refuses the retry where an approval is
  // missing.
  const verdict = isEndedRollout(rollout.status) ? GO : strategy.beforeBatch(context, batch);
  if (verdict.kind === 'stop') return { ...NOTHING, stop: verdict.reason };
  if (verdict.kind === 'wait') return { ...NOTHING, waiting: verdict.reasons, until: verdict.until };
  // Nodes that were skipped at the start share the index -1 however many they are.
  const isUnbounded = batch < 0 && !strategy.inOneBatch;
  const candidates = rows.map((row) => ({ row, purpose: purposeOf(row) }));
  return selectStarts(candidates, context, before, isUnbounded ? before.length + freeSlots(context) : undefined);
}

/** A skipped node has never run, so its retry respects the order and size of batches, and the canaries. */
function selectSkipped(context: DecisionContext, rows: readonly RolloutNodeFacts[], others: GateSelection) {
  let selection = others;
  for (const batch of [...new Set(rows.map((row) => row.batchIndex))].sort((a, b) => a - b)) {
    if (!isTurnOf(batch, context)) continue;
    const ofBatch = rows.filter((row) => row.batchIndex === batch);
    const own = selectOfBatch(context, batch, ofBatch, others.chosen);
    selection = merge(selection, own);
    if (own.chosen.length > 0) break;
  }
  return selection;
}

/**
 * Retries that an operator requested start even while the rollout is paused or finished, and failed nodes are retried
 * whatever their batch. A retry requested during the upgrade does not start during or after a rollback.
 */
export function selectRetries(context: DecisionContext): GateSelection {
  const { rollout, nodes } = context.snapshot;
  const rows = nodes.filter(
    (row) =>
      row.status !== 'pending' &&
      row.attemptDirection === rollout.direction &&
      wantsAttempt(row) &&
      !isOffered(row, context.now),
  );
  const failed = rows.filter((row) => row.status !== 'skipped').map((row) => ({ row, purpose: purposeOf(row) }));
  const skipped = rows.filter((row) => row.status === 'skipped');
  const selection = selectSkipped(context, skipped, selectStarts(failed, context));
  if (rollout.direction === 'upgrade') return selection;
  // A node whose rollback failed may well be serving, so these retries must not take all of them down together.
  return { ...selection, chosen: selection.chosen.slice(0, freeSlots(context)) };
}
