import { type ForkPosition, hasHalted, hasStoodFor } from '../../fork/fork-position.ts';
import type { RolloutSnapshot } from './rollout-snapshot.ts';

/** Longer than a heartbeat interval, so that a node whose report is merely old does not count as stuck. */
const STUCK_AFTER_MS = 30_000;

/** Whether the node has stopped for the rollout's fork. It then signs and serves nothing until it gets a new binary. */
export function isHaltedForFork(nodeId: string, { rollout, chain, fleet }: RolloutSnapshot): boolean {
  const position = fleet.get(nodeId)?.fork;
  const wanted = { height: rollout.startAtHeight ?? null, plan: rollout.forkPlan ?? null };
  return position !== undefined && hasHalted(position, wanted, chain.bestHeight);
}

/**
 * Whether the node is stuck at the fork's height while the chain has crossed it. This is the only evidence available
 * for a node whose agent sends no halt notice.
 */
export function isLeftAtFork(position: ForkPosition, fork: number, chainHeight: number | null, now: number): boolean {
  const { height } = position;
  if (height === null || chainHeight === null || chainHeight <= fork) return false;
  return height >= fork - 1 && height <= fork && hasStoodFor(position, STUCK_AFTER_MS, now);
}
