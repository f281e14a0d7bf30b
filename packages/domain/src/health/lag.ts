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
