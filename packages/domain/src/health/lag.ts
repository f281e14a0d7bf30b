import type { SyncStatus } from '../state/node-state.ts';
import { DEFAULT_MAX_LAG_BLOCKS } from './height-progress.ts';

interface LagReading {
  readonly height: number | null;
  readonly sync_status: SyncStatus;
  /** How far its reference endpoint is ahead. */
  readonly behind?: number;
}

/**
 * How many blocks a node is behind; null if unknown. It is taken as a heartbeat arrives, because later the heartbeat's
 * age would count as lag.
 */
export function lagOf({ height, sync_status, behind = 0 }: LagReading, chainHeight: number | null): number | null {
  if (height === null) return null;
  const lag = Math.min(Math.max(behind, (chainHeight ?? 0) - height), Number.MAX_SAFE_INTEGER);
  // A node that is catching up or stuck may be far from the head, even if it leads ours.
  return lag === 0 && sync_status !== 'synced' ? null : lag;
}

/** Heights are read at different moments, and a busy node answers late. */
export const MAX_LAG_MS = 20_000;

/** Whether a node is too far behind the other nodes to count as synced, whatever it says itself. */
export function isLagging(lag: number, blockIntervalMs: number | null, maxLagBlocks = DEFAULT_MAX_LAG_BLOCKS): boolean {
  return lag > maxLagBlocks && lag * (blockIntervalMs ?? 0) > MAX_LAG_MS;
}

/** A block carries the time of the one before it, so on a chain that limps, even the newest is old when it arrives. */
const OLD_BLOCK = { delayMs: 30_000, arrivedWithinMs: 15_000 } as const;

/**
 * How many blocks a node is behind by the age of those that it applies, which needs no other node. 0 if that shows nothing.
 * @param stillMs how long ago its height grew
 */
export function lagByAge(headDelayMs: number, stillMs: number, blockIntervalMs: number | null): number {
  const isOld = stillMs <= OLD_BLOCK.arrivedWithinMs && headDelayMs - stillMs > OLD_BLOCK.delayMs;
  return isOld && blockIntervalMs ? Math.round(headDelayMs / blockIntervalMs) : 0;
}
