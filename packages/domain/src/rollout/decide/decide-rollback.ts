import { reason } from '../../reasons/reasons.ts';
import type { StartCandidate } from '../gates/start-gate.ts';
import { selectStarts } from '../gates/start-gates.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';
import { drain, underwayCount, waitForUnderway } from '../snapshot/drain.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import { isOffered, wantsAttempt } from '../snapshot/rollout-rows.ts';
import type { RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { activePause } from './active-pause.ts';
import { notRolledBack, rollbackCompleted, rollbackIncomplete } from './rollout-outcome.ts';

/** Rolls back the fastest nodes first, so that most nodes recover soonest. Ids break ties. */
function rollbackOrder(a: RolloutNodeFacts, b: RolloutNodeFacts): number {
  const difference = (a.durationMs ?? Number.MAX_SAFE_INTEGER) - (b.durationMs ?? Number.MAX_SAFE_INTEGER);
  return difference !== 0 ? difference : a.nodeId < b.nodeId ? -1 : 1;
}

function finish({ snapshot: { nodes } }: DecisionContext): RolloutDecision {
  if (notRolledBack(nodes).length > 0) return { kind: 'finish', status: 'failed', reason: rollbackIncomplete(nodes) };
  return { kind: 'finish', status: 'rolled_back', reason: rollbackCompleted(nodes) };
}

/**
 * The next step of a rollback: sequential batches of `batchSize`, fastest nodes first. Canaries, observation, approval
 * and the failure threshold do not apply, but the gates do. A node that a gate blocks does not block the others.
 */
export function decideRollback(context: DecisionContext): RolloutDecision {
  const { snapshot, now } = context;
  const hold = activePause(context);
  if (hold) {
    const status = snapshot.rollout.status === 'paused' ? 'paused' : 'running';
    const pausing = reason('pausing', { count: underwayCount(context) });
    return drain(context, status, [pausing, hold], { kind: 'pause', status: 'paused', reason: hold, reasons: [hold] });
  }
  const wanted = snapshot.nodes.filter(
    (row) => row.attemptDirection === 'rollback' && wantsAttempt(row) && !isOffered(row, now),
  );
  // An expired offer belongs to the current batch. A new batch starts only when nothing is in progress.
  const lapsed = wanted.filter((row) => row.offeredAt !== null);
  const room = snapshot.rollout.batchSize - underwayCount(context);
  const pool = underwayCount(context) > 0 ? lapsed.slice(0, Math.max(room, 0)) : wanted;
  // Offline nodes come last, which gives them the most time to return.
  const offline = ({ nodeId }: RolloutNodeFacts) => Number(!snapshot.fleet.get(nodeId)?.online);
  const candidates = pool
    .toSorted((a, b) => offline(a) - offline(b) || rollbackOrder(a, b))
    .map((row): StartCandidate => ({ row, purpose: 'rollback' }));
  const { chosen, waiting, until } = selectStarts(candidates, context);
  const nodes = chosen.slice(0, snapshot.rollout.batchSize);
  if (nodes.length > 0) return { kind: 'run', status: 'running', nodes, reasons: waiting };
  if (underwayCount(context) > 0 || waiting.length > 0) return waitForUnderway(context, 'running', waiting, until);
  return finish(context);
}
