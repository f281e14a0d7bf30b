import { isInFlight } from '../../state/node-upgrade-status.ts';
import { effectiveControls } from '../../state/rollout-control.ts';
import { roomInWave } from '../batching/wave.ts';
import { wantsAttempt } from '../snapshot/decision-context.ts';
import type { RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';
import { isSettling } from './decide-rollback.ts';
import { currentBatch } from './decide-upgrade.ts';
import { waitsForAttempts } from './silent-attempts.ts';

/** A snapshot whose fleet has not been loaded yet. */
export type FleetlessSnapshot = Pick<RolloutSnapshot, 'rollout' | 'nodes' | 'controls'>;

/**
 * Ids of the nodes whose fleet data `decideNext` may read: the current batch, retries, nodes to roll back or just back,
 * canaries, nodes that a cancel or a rollback waits for, and all pending nodes of a rollout that stages. A snapshot with
 * only these nodes gives the same decision, so a rollout of ten thousand nodes need not load them all for each decision.
 * @param now epoch milliseconds, the same value that the decision uses
 */
export function askedNodes(snapshot: FleetlessSnapshot, now: number): ReadonlySet<string> {
  const { rollout, nodes } = snapshot;
  // A fork's progress is shown for every node, from the same snapshot.
  if (rollout.stage && (rollout.startAtHeight ?? null) !== null) return new Set(nodes.map(({ nodeId }) => nodeId));
  const batch = roomInWave(nodes, now) > 0 ? currentBatch({ snapshot, now }, new Set()) : null;
  const { hasCanaries } = STRATEGIES[rollout.strategy];
  const watchesAttempts = waitsForAttempts(snapshot, effectiveControls(snapshot.controls));
  const asked = nodes.filter((row) => {
    if (rollout.stage && row.status === 'pending') return true;
    if (watchesAttempts && isInFlight(row.status)) return true;
    if (hasCanaries && row.batchIndex === 0) return true;
    if (rollout.direction === 'rollback' && isSettling(row, now)) return true;
    if (!wantsAttempt(row)) return false;
    // An outstanding offer counts as starting, whatever its batch.
    return row.status !== 'pending' || row.batchIndex === batch || row.offeredAt !== null;
  });
  return new Set(asked.map(({ nodeId }) => nodeId));
}
