import { type Reason, type ReasonCode, reason } from '../reasons/reasons.ts';
import { purposeOf, type StartPurpose } from '../rollout/gates/start-gate.ts';
import { askGates } from '../rollout/gates/start-gates.ts';
import { isOffered, nextAttempt, wantsAttempt } from '../rollout/snapshot/decision-context.ts';
import { underwayCount } from '../rollout/snapshot/drain.ts';
import type { RolloutNodeFacts } from '../rollout/snapshot/rollout-snapshot.ts';
import { isInFlight } from '../state/node-upgrade-status.ts';
import { isoTime } from '../time/iso-time.ts';
import { type AgentFacts, type AttemptFacts, explainAttempt, type UsualDuration } from './explain-attempt.ts';
import type { RolloutExplanation } from './explain-rollout.ts';
import { holdsSomeNodes, stopsAllNodes } from './waiting-reasons.ts';

/** Reasons of the current batch that also block later batches. */
const AHEAD: readonly ReasonCode[] = ['canary_observation', 'waiting_for_approval', 'second_person_needed'];

function ahead({ reasons }: RolloutExplanation): Reason[] {
  return reasons.filter(
    ({ code }) => AHEAD.includes(code) || (holdsSomeNodes(code) && code !== 'max_in_flight_reached'),
  );
}

function gateReasons({ context }: RolloutExplanation, row: RolloutNodeFacts, purpose: StartPurpose): Reason[] {
  const { holds, stop } = askGates({ row, purpose }, { ...context, underway: underwayCount(context), chosen: [] });
  const reasons = holds.map((hold) => hold.reason);
  // More than one gate can wait for the same outage.
  const outage = reasons.find(({ code }) => code === 'agent_reconnecting');
  return [...(stop ? [stop] : []), ...reasons.filter((one) => one.code !== 'agent_reconnecting' || one === outage)];
}

/** A row that is about to start, or would if nothing were in its way. */
function notStartedReasons(why: RolloutExplanation, row: RolloutNodeFacts): Reason[] {
  const { context, starting, holds } = why;
  if (isOffered(row, context.now)) {
    const since = row.offeredAt === null ? 'now' : isoTime(row.offeredAt);
    return [reason('start_offered', { attempt: nextAttempt(row), since })];
  }
  if (starting.has(row.nodeId)) {
    return [reason('batch_started', { batch: row.batchIndex })];
  }
  if (row.attemptDirection === 'rollback') return [...holds, ...notRolledBackReasons(why, row)];
  if (row.status !== 'pending') return gateReasons(why, row, purposeOf(row));
  return holds.length > 0 ? [...holds, ...otherReasons(why, row)] : pendingReasons(why, row);
}

/** The gates that block this node in addition to the one that stops the whole rollout, and remain when it opens. */
function otherReasons(why: RolloutExplanation, row: RolloutNodeFacts): Reason[] {
  const isItsTurn = why.turn !== null && row.batchIndex <= why.turn.batch;
  if (!isItsTurn || !why.holds.some(({ code }) => stopsAllNodes(code))) return [];
  return gateReasons(why, row, 'upgrade').filter(({ code }) => !stopsAllNodes(code));
}

function notRolledBackReasons(why: RolloutExplanation, row: RolloutNodeFacts): Reason[] {
  const gate = gateReasons(why, row, 'rollback');
  if (gate.length > 0) return gate;
  const { context } = why;
  return [reason('rollback_turn', { count: underwayCount(context), size: context.snapshot.rollout.batchSize })];
}

function pendingReasons(why: RolloutExplanation, row: RolloutNodeFacts): Reason[] {
  const { turn, context } = why;
  if (turn !== null && row.batchIndex > turn.batch) {
    const canaries = context.snapshot.rollout.strategy === 'canary' && turn.batch === 0;
    const before = canaries ? 'the canaries' : `batch ${turn.batch + 1}`;
    const params = { batch: row.batchIndex, before, count: turn.inFlight, open: turn.notBegun };
    return [reason('batch_waits', params), ...ahead(why)];
  }
  const inTheWay = gateReasons(why, row, 'upgrade');
  if (inTheWay.length > 0) return inTheWay;
  const ofStrategy = ahead(why).filter(({ nodeIds }) => nodeIds === undefined);
  return ofStrategy.length > 0 ? ofStrategy : [reason('batch_started', { batch: row.batchIndex })];
}

/** The operator who requested the pending attempt, if one did. */
function requestedRetry({ context }: RolloutExplanation, row: RolloutNodeFacts): Reason[] {
  if (row.status === 'pending' || row.attemptDirection === 'rollback') return [];
  const retry = context.snapshot.controls.findLast(({ kind, nodeId }) => kind === 'retry' && nodeId === row.nodeId);
  return [reason('retry_by_operator', { attempt: nextAttempt(row), actor: retry?.actor ?? 'an operator' })];
}

/** The reasons of a node whose attempt is running or finished. They depend only on its own rows. */
function explainStartedNode(
  row: RolloutNodeFacts,
  attempt: AttemptFacts,
  fleet: AgentFacts | undefined,
  usual: UsualDuration,
): readonly Reason[] {
  if (isInFlight(row.status)) return explainAttempt(row, attempt, fleet, usual);
  return [attempt.statusReason ?? reason('attempt_ended', { status: row.status })];
}

/** What is known about a node in addition to its row. */
export interface NodeExplanationFacts {
  readonly attempt: AttemptFacts;
  /** Undefined: the fleet does not know the node. */
  readonly agent: AgentFacts | undefined;
  readonly usual: UsualDuration;
}

/**
 * Why a node is in its current state in a rollout; never empty, most important first.
 * @param rollout the rollout's own reasons, computed once for all its nodes and only if one of them has not started
 */
export function explainNode(
  row: RolloutNodeFacts,
  { attempt, agent, usual }: NodeExplanationFacts,
  rollout: () => RolloutExplanation,
): readonly Reason[] {
  if (!wantsAttempt(row)) return explainStartedNode(row, attempt, agent, usual);
  const why = rollout();
  return [...requestedRetry(why, row), ...notStartedReasons(why, row)];
}
