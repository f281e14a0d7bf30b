import { isEndedRollout } from '../../state/rollout-status.ts';
import { purposeOf } from '../gates/start-gate.ts';
import { type GateSelection, selectStarts } from '../gates/start-gates.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { earliest, underwayCount } from '../snapshot/drain.ts';
import type { NodeToRun } from '../snapshot/rollout-decision.ts';
import { isOffered, wantsAttempt } from '../snapshot/rollout-rows.ts';
import type { RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { GO } from '../strategy/rollout-strategy.ts';
import { STRATEGIES } from '../strategy/strategies.ts';

export const NOTHING: GateSelection = { chosen: [], waiting: [], stop: null, until: null };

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
  const room = rollout.batchSize - context.inFlight.length - context.offered.length;
  const candidates = rows.map((row) => ({ row, purpose: purposeOf(row) }));
  return selectStarts(candidates, context, before, isUnbounded ? before.length + room : undefined);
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
  const failed = rows.filter((row) => row.status !== 'skipped').map((row) => ({ row, purpose: 'retry' as const }));
  const skipped = rows.filter((row) => row.status === 'skipped');
  const selection = selectSkipped(context, skipped, selectStarts(failed, context));
  if (rollout.direction === 'upgrade') return selection;
  // A node whose rollback failed may well be serving, so these retries must not take all of them down together.
  const room = Math.max(0, rollout.batchSize - underwayCount(context));
  return { ...selection, chosen: selection.chosen.slice(0, room) };
}
