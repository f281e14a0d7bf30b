import type { NodeHeight } from './chain-height.ts';
import type { HealthReading, PeerHeights } from './health-input.ts';

/** How many blocks a node may be behind its reference endpoint and still count as synced, unless the profile says. */
export const DEFAULT_MAX_LAG_BLOCKS = 10;

/** Whether a node stays at one height while its reference is ahead. One block is the normal delay between two nodes. */
export function isStalledBehindReference(node: NodeHeight, behind: number, now: number, toleranceMs: number): boolean {
  return behind > 1 && node.grewAt !== null && now - node.grewAt > toleranceMs;
}

/**
 * Adds the reference endpoint to what the other nodes show, as one more node that the rollout has not touched. Its last
 * height stays a lower bound of the chain's after it stops answering, but only one that answers can show a halt.
 * @param readings oldest first
 */
export function withReference(peers: PeerHeights | null, readings: readonly HealthReading[]): PeerHeights | null {
  const last = readings.at(-1);
  const height = last?.referenceHeight ?? null;
  if (last === undefined || height === null) return peers;
  const bestHeight = Math.max(height, peers?.bestHeight ?? 0);
  const others = { untouchedHeight: peers?.untouchedHeight ?? null, untouchedGrewAt: peers?.untouchedGrewAt ?? null };
  // A reference that is behind the node is itself stuck or syncing.
  const ownHeight = readings.findLast((reading) => reading.height !== null)?.height ?? 0;
  if (last.referenceError || height < ownHeight - 1) return { ...others, bestHeight };
  const reachedAt = readings.find(({ referenceHeight }) => (referenceHeight ?? -1) >= height)?.receivedAt ?? 0;
  return {
    bestHeight,
    untouchedHeight: Math.max(height, others.untouchedHeight ?? 0),
    untouchedGrewAt: Math.max(reachedAt, others.untouchedGrewAt ?? 0),
  };
}
