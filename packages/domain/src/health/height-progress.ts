import { MISSED_BLOCKS, REDIAL_MS } from './baseline.ts';
import type { NodeHeight } from './chain-height.ts';
import type { HealthInput, HealthReading, PeerHeights } from './health-input.ts';
import { growthTimes, STALL_TOLERANCE_MS } from './pace.ts';

/** How many blocks a node may be behind its reference endpoint and still count as synced, unless the profile says. */
export const DEFAULT_MAX_LAG_BLOCKS = 10;

/** How the node's height has changed since it started. */
export type HeightProgress =
  | { readonly kind: 'growing' }
  /** It has not grown lately, but not for long enough to tell. */
  | { readonly kind: 'undecided'; readonly until: number }
  /** It is not growing while other nodes advance or are ahead of it, or it says itself that it is behind. */
  | { readonly kind: 'stalled' }
  /** Nodes that this rollout has not touched have stopped at the same height. */
  | { readonly kind: 'chain_halted' }
  /** It does not grow, and no other node shows whether the chain does. */
  | { readonly kind: 'unexplained' };

/** A node that made a few blocks and then stopped must not pass, so growth has to be this recent. */
const RECENT_MS = 10_000;
/** How long a node has to follow the others after a short standstill, and after a long one. */
const FOLLOW_MS = [STALL_TOLERANCE_MS, REDIAL_MS] as const;
/** A node's pace is compared with that of its chain over this time. */
export const PACE_MS = 60_000;
export const LOOK_BACK_MS = [...FOLLOW_MS, PACE_MS] as const;

/** @param answered the readings of the current process from its first answer on, oldest first; at least one */
export function heightProgress(answered: readonly HealthReading[], input: HealthInput): HeightProgress {
  const { baseline, chain } = input;
  const last = answered.at(-1)?.receivedAt ?? input.now;
  const grewAt = growthTimes(answered).at(-1);
  if (grewAt !== undefined && last - grewAt < Math.max(RECENT_MS, missedMs(input))) return { kind: 'growing' };

  const stillSince = grewAt ?? answered[0]?.receivedAt ?? last;
  const until = stillSince + toleranceMs(input);
  if (last < until) return { kind: 'undecided', until };

  const height = answered.findLast((reading) => reading.height !== null)?.height ?? 0;
  const peers = withReference(input.peers ?? null, answered);
  // Nodes of a halted chain may differ by the block that one of them has stored and the other has not.
  if (peers && peers.bestHeight > height + 1) {
    // After a halt, some node is the first to report a new block, and the others get their time to follow.
    const followMs = FOLLOW_MS.findLast((ms) => ms < last - stillSince) ?? FOLLOW_MS[0];
    const isLeftBehind = earlierHeight(answered, followMs, input) > height + 1;
    return isLeftBehind ? { kind: 'stalled' } : { kind: 'undecided', until: input.now + STALL_TOLERANCE_MS };
  }
  // An untouched node that is itself still catching up shows nothing about the chain's head.
  if (peers?.untouchedGrewAt == null || (peers.untouchedHeight ?? 0) < height - 1) {
    const fellBehind = baseline?.synced === true && knowsItIsBehind(answered, last);
    return { kind: fellBehind ? 'stalled' : 'unexplained' };
  }
  const haltedAt = peers.untouchedGrewAt + (chain.maxBlockIntervalMs ?? STALL_TOLERANCE_MS);
  return input.now > haltedAt ? { kind: 'chain_halted' } : { kind: 'undecided', until: haltedAt + 1 };
}

/** A node without peers says that it is syncing too, and goes on for a moment after it has found one. */
function knowsItIsBehind(answered: readonly HealthReading[], lastAt: number): boolean {
  return answered
    .filter(({ receivedAt }) => receivedAt > lastAt - STALL_TOLERANCE_MS)
    .every(({ syncStatus, applicationHealth }) => syncStatus === 'syncing' && applicationHealth !== 'degraded');
}

function missedMs({ baseline, chain }: HealthInput): number {
  return MISSED_BLOCKS * (baseline?.blockIntervalMs ?? chain.blockIntervalMs ?? 0);
}

function toleranceMs(input: HealthInput): number {
  return Math.max(STALL_TOLERANCE_MS, missedMs(input), input.chain.maxBlockIntervalMs ?? 0);
}

/** The best height of the other nodes and the reference, some time ago. */
function earlierHeight(answered: readonly HealthReading[], agoMs: number, { peers, now }: HealthInput): number {
  const then = answered.findLast(({ receivedAt }) => receivedAt <= now - agoMs);
  return Math.max(peers?.earlierHeights?.[agoMs] ?? peers?.bestHeight ?? 0, then?.referenceHeight ?? 0);
}

/** Whether the height has been at a standstill for long, or has just left one: half of its length ago, or a minute. */
export function stoodStillLately(answered: readonly HealthReading[], input: HealthInput): boolean {
  const { now } = input;
  const grewAt = growthTimes(answered).at(-1) ?? answered[0]?.receivedAt ?? now;
  const hasJustLeftOne = standstills(answered, input).some(({ end, ms }) => now - end < Math.min(ms / 2, 60_000));
  return now - grewAt >= toleranceMs(input) || hasJustLeftOne;
}

/** The length of the longest standstill that has ended; 0 without one. */
export function standstillMs(answered: readonly HealthReading[], input: HealthInput): number {
  return Math.max(0, ...standstills(answered, input).map(({ ms }) => ms));
}

function standstills(answered: readonly HealthReading[], input: HealthInput): { end: number; ms: number }[] {
  return growthTimes(answered)
    .map((end, index, times) => ({ end, ms: end - (times[index - 1] ?? answered[0]?.receivedAt ?? end) }))
    .filter(({ ms }) => ms >= Math.max(RECENT_MS, missedMs(input)));
}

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
