import { SENTRY } from '../../node/node-types.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import type { StartCandidate } from '../gates/start-gate.ts';
import { type GateSelection, selectStarts } from '../gates/start-gates.ts';
import { type DecisionContext, isOffered, wantsAttempt } from '../snapshot/decision-context.ts';
import { drain, freeSlots, underwayCount, waitForUnderway } from '../snapshot/drain.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { FleetNodeFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { activePause } from './active-pause.ts';
import { endOfRollback, isFailedRollback, rollbackFailed } from './rollout-outcome.ts';

type Place = Partial<Pick<FleetNodeFacts, 'online' | 'nodeType'>>;
type Queued = Place & Pick<RolloutNodeFacts, 'nodeId' | 'durationMs'>;

/** A node that its sentries have cut off cannot pass its check until they are back. */
function goesFirst({ online, nodeType }: Place = {}): boolean {
  return online === true && nodeType === SENTRY;
}

/**
 * Sentries come first, and offline nodes last, which gives them the most time to return. Otherwise the fastest come
 * first, so that most nodes recover soonest. Ids break ties.
 */
export function rollbackOrder(a: Queued, b: Queued): number {
  const difference =
    Number(goesFirst(b)) - Number(goesFirst(a)) ||
    Number(!a.online) - Number(!b.online) ||
    (a.durationMs ?? Number.MAX_SAFE_INTEGER) - (b.durationMs ?? Number.MAX_SAFE_INTEGER);
  return difference !== 0 ? difference : a.nodeId < b.nodeId ? -1 : 1;
}

function wantsRollback(row: RolloutNodeFacts): boolean {
  return row.attemptDirection === 'rollback' && wantsAttempt(row);
}

/**
 * What broke one node may break the next, so a failure that nobody has acknowledged holds the others. The upgrade's
 * limits, and a force from that time, were decisions about another binary.
 */
function failurePause({ snapshot: { nodes }, controls: { rollback, resume, force } }: DecisionContext): Reason | null {
  const requestedAt = rollback?.createdAt ?? 0;
  if (force !== null && force.createdAt > requestedAt) return null;
  const since = Math.max(requestedAt, resume?.createdAt ?? 0);
  const hasFailed = nodes.some((row) => isFailedRollback(row) && (row.endedAt ?? 0) > since);
  return hasFailed && nodes.some((row) => row.status !== 'failed' && wantsRollback(row)) ? rollbackFailed(nodes) : null;
}

/** A budget counts a sentry as away for some heartbeats after its check, and the next one must not lose its turn for that. */
const SETTLING_MS = 30_000;

/** Whether `decideRollback` may still wait because of this row, if its node is a sentry. */
export function isSettling({ status, endedAt }: RolloutNodeFacts, now: number): boolean {
  return status === 'rolled_back' && endedAt !== null && now < endedAt + SETTLING_MS;
}

function lastSentryBackAt({ snapshot: { nodes, fleet } }: DecisionContext): number {
  const back = nodes.filter((row) => row.status === 'rolled_back' && goesFirst(fleet.get(row.nodeId)));
  return back.reduce((last, { endedAt }) => Math.max(last, endedAt ?? last), Number.NEGATIVE_INFINITY);
}

/** The rows that start now, of those that want a rollback. */
function selectBatch(context: DecisionContext, rows: readonly RolloutNodeFacts[]): GateSelection {
  const { snapshot, now } = context;
  const wanted = rows.filter((row) => wantsRollback(row) && !isOffered(row, now));
  // An expired offer belongs to the current batch. A new batch starts only when nothing is in progress.
  const lapsed = wanted.filter((row) => row.offeredAt !== null);
  const pool = underwayCount(context) > 0 ? lapsed : wanted;
  const candidates = pool
    .map((row) => {
      const { online = false, nodeType = '' } = snapshot.fleet.get(row.nodeId) ?? {};
      return { row, nodeId: row.nodeId, durationMs: row.durationMs, online, nodeType };
    })
    .sort(rollbackOrder)
    .map(({ row }): StartCandidate => ({ row, purpose: 'rollback' }));
  const selection = selectStarts(candidates, context);
  const sentries = selection.chosen.filter(({ nodeId }) => goesFirst(snapshot.fleet.get(nodeId)));
  const isBlocked = sentries.length === 0 && candidates.some(({ row }) => goesFirst(snapshot.fleet.get(row.nodeId)));
  const settledAt = isBlocked ? lastSentryBackAt(context) + SETTLING_MS : 0;
  if (now < settledAt) return { ...selection, chosen: [], until: Math.min(settledAt, selection.until ?? settledAt) };
  return { ...selection, chosen: (sentries.length > 0 ? sentries : selection.chosen).slice(0, freeSlots(context)) };
}

/** A failed node can be retried before the others follow, unless an operator has paused the rollback. */
function decideHeld(context: DecisionContext, hold: Reason): RolloutDecision {
  const { snapshot, controls } = context;
  const status = snapshot.rollout.status === 'paused' ? 'paused' : 'running';
  const failed = controls.pause ? [] : snapshot.nodes.filter((row) => row.status === 'failed');
  const { chosen, waiting } = selectBatch(context, failed);
  const reasons = [hold, ...waiting];
  if (chosen.length > 0) return { kind: 'run', status, nodes: chosen, reasons };
  const pausing = reason('pausing', { count: underwayCount(context) });
  return drain(context, status, [pausing, hold], { kind: 'pause', status: 'paused', reason: hold, reasons });
}

/**
 * The next step of a rollback: sequential batches of `batchSize`, in `rollbackOrder`, until one fails. Canaries,
 * observation and approval do not apply, but the gates do. A node that a gate blocks does not block the others.
 */
export function decideRollback(context: DecisionContext): RolloutDecision {
  const hold = activePause(context) ?? failurePause(context);
  if (hold) return decideHeld(context, hold);
  const { chosen: nodes, waiting, until } = selectBatch(context, context.snapshot.nodes);
  if (nodes.length > 0) return { kind: 'run', status: 'running', nodes, reasons: waiting };
  if (underwayCount(context) > 0 || waiting.length > 0) return waitForUnderway(context, 'running', waiting, until);
  return endOfRollback(context.snapshot);
}
