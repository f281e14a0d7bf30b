import { isReconnecting } from '../../node/silence.ts';
import type { EffectiveControls } from '../../state/rollout-control.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { type DecisionContext, wantsAttempt } from '../snapshot/decision-context.ts';
import type { RolloutFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';

/** Whether a requested rollback has not started yet. Only a newer request restarts a finished rollback. */
export function rollbackIsDue(rollout: RolloutFacts, controls: EffectiveControls): boolean {
  if (controls.rollback === null) return false;
  if (rollout.direction === 'upgrade') return true;
  return isEndedRollout(rollout.status) && controls.rollback.createdAt > rollout.statusChangedAt;
}

/** Whether a cancel or a rollback waits for the attempts in flight, so that an unreachable host would block it. */
export function waitsForAttempts(
  { rollout, nodes }: { readonly rollout: RolloutFacts; readonly nodes: readonly RolloutNodeFacts[] },
  controls: EffectiveControls,
): boolean {
  if (rollbackIsDue(rollout, controls)) return true;
  if (isEndedRollout(rollout.status)) return false;
  if (controls.cancel !== null) return true;
  if (rollout.direction !== 'rollback') return false;
  // A rollout that waits for offline nodes also does so in a rollback, once no other node is queued behind them.
  const isWaiting = (row: RolloutNodeFacts) => row.attemptDirection === 'rollback' && wantsAttempt(row);
  return rollout.offlinePolicy === 'skip' || nodes.some(isWaiting);
}

/**
 * Attempts that a cancel or a rollback no longer waits for, because their agent is offline. The caller suspends them
 * before it asks `decideNext`: the row becomes `skipped` with an unknown outcome, and the attempt is resumed when the
 * agent reports again.
 */
export function silentAttempts({ snapshot, controls, inFlight, now }: DecisionContext): RolloutNodeFacts[] {
  if (!waitsForAttempts(snapshot, controls)) return [];
  return inFlight.filter(({ nodeId }) => {
    const node = snapshot.fleet.get(nodeId);
    return !node?.online && !isReconnecting(node, snapshot.silenceCountsFrom, now);
  });
}
