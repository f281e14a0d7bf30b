import type { ApplicationHealth, SyncStatus } from '../state/node-state.ts';

/** `returning`: it had traffic before a drain, and balancers have not had time to take it back. */
export const ROTATION_STATES = ['in', 'out', 'returning'] as const;
export type RotationState = (typeof ROTATION_STATES)[number];

/** A node's latest heartbeat beside its chain. */
export interface SyncFacts {
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
  /** The last one that it reported, even if it no longer answers. */
  readonly height: number | null;
  /** Milliseconds since that height grew. */
  readonly stillForMs: number | null;
  readonly chainHeight: number | null;
  readonly chainStillForMs: number | null;
  readonly blockIntervalMs: number | null;
  /** Its probe timed out or was refused, while another node answers with a later block. */
  readonly isHung?: boolean;
}

export interface SyncVerdict {
  /** Why the node may not enter the rotation; empty if it may. */
  readonly reason: string;
  /** It must also leave it. */
  readonly behind: boolean;
}

/** Heights are read at different moments, so a fast chain needs a tolerance in time. */
const LAG_TO_ENTER = { blocks: 1, ms: 1_000 } as const;
const LAG_TO_STAY = { blocks: 2, ms: 5_000 } as const;
/** A height that grew within this time grew with this heartbeat. */
const JUST_NOW_MS = 2_000;
/** After this time without a block, a node at the last one is as good as any. */
const HALTED_MS = 60_000;
const PACE_WINDOW_MS = 10_000;

/**
 * Entering the rotation takes a healthy node at the head. Only evidence that better blocks exist takes one out, because
 * a halt or a mistake in the profile turns the expressions of all nodes false at once.
 * @returns null for a node that has no probe to judge it by
 */
export function judgeSync(facts: SyncFacts): SyncVerdict | null {
  const { applicationHealth, syncStatus, height, chainHeight, blockIntervalMs } = facts;
  if (height === null && syncStatus === 'unknown') return null;
  if (facts.isHung) return { reason: 'not answering', behind: true };
  const lag = height === null || chainHeight === null ? 0 : chainHeight - height;
  const exceeds = ({ blocks, ms }: { blocks: number; ms: number }): boolean =>
    lag > Math.max(blocks, blockIntervalMs ? ms / blockIntervalMs : 0);
  if (exceeds(LAG_TO_ENTER)) return { reason: `${lag} blocks behind`, behind: exceeds(LAG_TO_STAY) };
  if (syncStatus === 'unknown' || applicationHealth === 'critical') return { reason: 'not answering', behind: false };
  const stillForMs = Math.min(facts.stillForMs ?? 0, facts.chainStillForMs ?? 0);
  if (stillForMs >= HALTED_MS && syncStatus !== 'stalled') return { reason: '', behind: false };
  if (syncStatus !== 'synced') return { reason: syncStatus, behind: (facts.stillForMs ?? JUST_NOW_MS) < JUST_NOW_MS };
  return { reason: applicationHealth === 'degraded' ? 'unhealthy' : '', behind: false };
}

/** What a host has seen of its node's height over some time. */
export interface Pace {
  readonly blocks: number;
  readonly elapsedMs: number;
  readonly blockIntervalMs: number | null;
}

/** All that a host can tell by itself: a node that is catching up applies blocks faster than its chain makes them. */
export function judgePace({
  blocks,
  elapsedMs,
  blockIntervalMs,
}: Pace): 'too_early' | 'still' | 'following' | 'syncing' {
  if (blocks === 0) return elapsedMs < HALTED_MS ? 'too_early' : 'still';
  const intervalMs = blockIntervalMs || 1_000;
  if (elapsedMs < Math.max(PACE_WINDOW_MS, 2 * intervalMs)) return 'too_early';
  return blocks > 0 && blocks <= 1 + (1.5 * elapsedMs) / intervalMs ? 'following' : 'syncing';
}
