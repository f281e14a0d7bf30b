import { type Reason, type ReasonCode, reason } from '../reasons/reasons.ts';
import { controlReason } from '../rollout/decide/active-pause.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { currentBatch } from '../rollout/decide/decide-upgrade.ts';
import { type DecisionContext, decisionContext, wantsAttempt } from '../rollout/snapshot/decision-context.ts';
import { underwayReasons } from '../rollout/snapshot/drain.ts';
import type { RolloutDecision } from '../rollout/snapshot/rollout-decision.ts';
import type { RolloutSnapshot } from '../rollout/snapshot/rollout-snapshot.ts';
import { isInFlight } from '../state/node-upgrade-status.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import { holdsSomeNodes } from './waiting-reasons.ts';

/** What is computed once per rollout to explain why it, or any of its nodes, is waiting. */
export interface RolloutExplanation {
  readonly context: DecisionContext;
  readonly decision: RolloutDecision;
  /** The reasons of the rollout as a whole; never empty, most important first. */
  readonly reasons: readonly Reason[];
  /** What blocks every node that has not started; empty when only batch order or a gate does. */
  readonly holds: readonly Reason[];
  /** Ids of the nodes that start now. */
  readonly starting: ReadonlySet<string>;
  /** The current batch; null when every node has finished. */
  readonly turn: BatchTurn | null;
}

/** The progress of a batch. */
export interface BatchTurn {
  readonly batch: number;
  readonly inFlight: number;
  readonly notBegun: number;
}

function turnOf(context: DecisionContext): BatchTurn | null {
  const batch = currentBatch(context, new Set());
  if (batch === null) return null;
  const rows = context.snapshot.nodes.filter(({ batchIndex }) => batchIndex === batch);
  const inFlight = rows.filter(({ status }) => isInFlight(status)).length;
  return { batch, inFlight, notBegun: rows.filter(wantsAttempt).length };
}

/** Reasons about specific nodes or about the next step, which block no other node. */
const NO_HOLD: readonly ReasonCode[] = [
  'nodes_in_flight',
  'nodes_offered',
  'canary_observation',
  'waiting_for_approval',
  'second_person_needed',
  'cancel_incomplete',
];

/** Who requested the control in progress, and why. The decision itself does not include that. */
function requesterOf({ controls }: DecisionContext, reasons: readonly Reason[]): Reason[] {
  const says = (code: ReasonCode) => reasons.some((one) => one.code === code);
  if (says('canceling')) return [controlReason('canceled_by_operator', controls.cancel)];
  if (says('rollback_draining')) return [controlReason('rollback_by_operator', controls.rollback)];
  return [];
}

function reasonsOf(context: DecisionContext, decision: RolloutDecision, stored: Reason | null): readonly Reason[] {
  const { status } = context.snapshot.rollout;
  switch (decision.kind) {
    case 'finish':
      // The reason of a finished rollout was stored, with its counts, when it finished.
      return [isEndedRollout(status) && stored !== null ? stored : decision.reason];
    case 'roll_back':
      return [decision.reason];
    case 'pause':
      return decision.reasons.length > 0 ? decision.reasons : [decision.reason];
    case 'wait':
      return [...decision.reasons, ...requesterOf(context, decision.reasons)];
    case 'run': {
      const due = decision.nodes.map(({ nodeId }) => nodeId);
      const count = due.length + context.offered.length;
      const underway = underwayReasons({ ...context, offered: [] });
      return [reason('nodes_offered', { count }, due), ...underway, ...decision.reasons];
    }
  }
}

/**
 * Why a rollout is in its current state, from its current rows. Pure. It calls `decideNext`, so the reported reason is
 * always the one that actually blocks the rollout.
 * @param stored the stored reason of its status, with its parameters
 * @param now epoch milliseconds
 */
export function explainRollout(snapshot: RolloutSnapshot, stored: Reason | null, now: number): RolloutExplanation {
  const context = decisionContext(snapshot, now);
  const decision = decideNext(snapshot, now);
  const reasons = [...(snapshot.leftover ? [snapshot.leftover] : []), ...reasonsOf(context, decision, stored)];
  const holds = reasons.filter(({ code }) => !NO_HOLD.includes(code) && !holdsSomeNodes(code));
  const starting = new Set(decision.kind === 'run' ? decision.nodes.map(({ nodeId }) => nodeId) : []);
  return { context, decision, reasons, holds, starting, turn: turnOf(context) };
}
