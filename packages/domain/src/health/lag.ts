import type { SyncStatus } from '../state/node-state.ts';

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
