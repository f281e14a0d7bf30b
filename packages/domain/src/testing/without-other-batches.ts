import { PACE_MS } from '../rollout/batching/wave.ts';
import { decidesByBatch } from '../rollout/decide/decide-next.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../rollout/snapshot/rollout-snapshot.ts';
import { isEndedNode } from '../state/node-upgrade-status.ts';

/**
 * For tests: the snapshot without the rows that `decidesByBatch` describes. The simulation checks that it gives the
 * same decisions, and a database test that the control plane's query selects the same rows.
 */
export function withoutOtherBatches(snapshot: RolloutSnapshot, now: number): RolloutSnapshot {
  const { nodes } = snapshot;
  if (!decidesByBatch(snapshot.rollout) || nodes.every(({ status }) => isEndedNode(status))) return snapshot;
  const front = nodes.reduce(
    (least, row) => (row.status === 'pending' ? Math.min(least, row.batchIndex) : least),
    Infinity,
  );
  const hasBegun = (row: RolloutNodeFacts) => row.batchIndex > 0 && row.batchIndex <= front && row.attemptCount > 0;
  const lastStart = nodes.reduce((latest, row) => (hasBegun(row) ? Math.max(latest, row.startedAt ?? 0) : latest), 0);
  const isAhead = (row: RolloutNodeFacts) =>
    row.status === 'pending' &&
    row.batchIndex > Math.max(front, 0) &&
    row.attemptCount === 0 &&
    (row.offeredAt ?? row.startedAt ?? row.stageState ?? null) === null;
  const isBehind = (row: RolloutNodeFacts) =>
    row.status === 'succeeded' &&
    hasBegun(row) &&
    row.requestedAttempt <= row.attemptCount &&
    (row.startedAt ?? Infinity) < Math.min(lastStart, now - PACE_MS);
  return {
    ...snapshot,
    nodes: nodes.filter((row) => !isAhead(row) && !isBehind(row)),
    succeededNotLoaded: nodes.filter(isBehind).length,
  };
}
