/** A node is offline after this long without a heartbeat, by the server's receive time and not the host's clock. */
export const OFFLINE_AFTER_MS = 30_000;

/** A heartbeat wakes no rollout, so one that waits for agents to reconnect polls at this interval. */
export const RECONNECT_POLL_MS = 2_000;

/** What is known about the heartbeats of a node. */
export interface Heartbeats {
  readonly online: boolean;
  /** Epoch milliseconds; null when none ever came. */
  readonly lastHeartbeatAt: number | null;
}

/**
 * Whether the control plane is down, or has been back for too short a time to call any agent offline.
 * @param silenceCountsFrom epoch milliseconds by which agents have had time to reconnect; undefined: no outage is known
 */
export function isRecovering(silenceCountsFrom: number | undefined, now: number): boolean {
  return silenceCountsFrom !== undefined && now - silenceCountsFrom < OFFLINE_AFTER_MS;
}

/**
 * Whether an outage of the control plane explains the node's silence. Such a node is neither online nor offline: it is
 * not started, not skipped and not marked down, and it counts as unavailable in budgets and quorums.
 */
export function isReconnecting(
  node: Heartbeats | undefined,
  silenceCountsFrom: number | undefined,
  now: number,
): boolean {
  if (node === undefined || node.online || node.lastHeartbeatAt === null) return false;
  return isRecovering(silenceCountsFrom, now);
}
