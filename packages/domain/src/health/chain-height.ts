import { type Condition, falseBecause, TRUE, unknownBecause } from '../conditions/condition.ts';
import { reason } from '../reasons/reasons.ts';
import { isoTime } from '../time/iso-time.ts';

export interface ChainFacts {
  readonly chainProfileId: string;
  /** The height that the nodes agree on; null when no node reports one. */
  readonly bestHeight: number | null;
  /** When the best height last grew; null when unknown. */
  readonly heightGrewAt: number | null;
  /** The chain's longest normal pause between blocks; null: the chain has no such check. */
  readonly maxBlockIntervalMs: number | null;
  /** The average block interval that the fleet has seen, in milliseconds; null or omitted if not known yet. */
  readonly blockIntervalMs?: number | null;
  /** The fork heights at which nodes of the chain have announced a halt. One node's word may only make others wait. */
  readonly haltNoticeHeights?: readonly number[];
  /** None of our nodes runs and reports, so the height would not grow in any case. */
  readonly isUnobserved?: boolean;
}

/** The height that a chain's nodes agree on, and when it last grew, by the server's clock. */
export interface ChainHeight {
  readonly bestHeight: number | null;
  readonly grewAt: number | null;
}

/** A node's own height and when it last grew. */
export type NodeHeight = { readonly height: number | null; readonly grewAt: number | null };

/** The chain's height once its nodes agree on `height`. One that is not above the last changes nothing. */
export function advanceChainHeight(before: ChainHeight, height: number, now: number): ChainHeight {
  if (before.bestHeight !== null && height <= before.bestHeight) return before;
  return { bestHeight: height, grewAt: Math.max(now, before.grewAt ?? now) };
}

/** Whether no block has been seen for longer than the longest normal interval, even if no node runs to see one. */
export function isHalted(chain: ChainFacts, now: number): boolean {
  return standsStill({ height: chain.bestHeight, grewAt: chain.heightGrewAt }, chain.maxBlockIntervalMs, now);
}

/** How old the last block may be on a chain whose profile names no longest pause. */
const RECENT_MS = 60_000;

/** The chain's condition `Advancing`. */
export function chainAdvancing(chain: ChainFacts, now: number): Condition {
  const { bestHeight: height, heightGrewAt: grewAt } = chain;
  if (height === null || grewAt === null) return unknownBecause(reason('chain_unobserved'));
  if (now - grewAt <= (chain.maxBlockIntervalMs ?? RECENT_MS)) return TRUE;
  if (chain.isUnobserved) return unknownBecause(reason('chain_unobserved'));
  const why = reason('no_new_blocks', { height, since: isoTime(grewAt) });
  return chain.maxBlockIntervalMs === null ? unknownBecause(why) : falseBecause(why);
}

/**
 * Whether a node's height is stuck while its chain grows. A node that is behind but growing is syncing, and no node is
 * stalled on a halted chain.
 * @param toleranceMs how long a node may stay at one height while the chain grows
 */
export function isStalled(node: NodeHeight, chain: ChainFacts, now: number, toleranceMs: number): boolean {
  if (node.height === null || node.grewAt === null) return false;
  if (chain.bestHeight === null || chain.heightGrewAt === null || isHalted(chain, now)) return false;
  const chainGrewSince = chain.bestHeight > node.height && chain.heightGrewAt > node.grewAt;
  return chainGrewSince && now - node.grewAt > toleranceMs;
}

/**
 * Whether a node has had no block for longer than any normal pause. Its chain may have halted too, but from our own
 * nodes that looks the same as a chain that went on without them.
 */
export function standsStill({ height, grewAt }: NodeHeight, maxBlockIntervalMs: number | null, now: number): boolean {
  return height !== null && grewAt !== null && maxBlockIntervalMs !== null && now - grewAt > maxBlockIntervalMs;
}

/** Roughly this many of the last blocks count in the moving average. */
const BLOCKS_IN_AVERAGE = 100;
/** One interval counts as at most this multiple of the average, so that a chain halt does not distort the rate. */
const LONGEST_IN_AVERAGES = 10;

export interface BlockRate {
  /** The average time between blocks; null until the height has grown twice. */
  readonly blockIntervalMs: number | null;
  /** How many blocks it rests on, up to those that the average spans. Null if they were not counted. */
  readonly blocksMeasured: number | null;
}

/** The rate after the height grew. The first interval is mostly that of the heartbeats, so it weighs no more than others. */
export function blockRateAfter(before: ChainHeight & BlockRate, after: ChainHeight): BlockRate {
  const { blockIntervalMs: average, blocksMeasured, bestHeight, grewAt } = before;
  const blocks = bestHeight === null ? 0 : (after.bestHeight ?? 0) - bestHeight;
  const ms = grewAt === null ? 0 : (after.grewAt ?? 0) - grewAt;
  if (blocks <= 0 || ms <= 0) return { blockIntervalMs: average, blocksMeasured };
  const total = blocks + (average === null ? 0 : (blocksMeasured ?? BLOCKS_IN_AVERAGE));
  const share = Math.max(blocks / total, 1 - (1 - 1 / BLOCKS_IN_AVERAGE) ** blocks);
  const [measured, old] = [ms / blocks, average ?? ms / blocks];
  return {
    blockIntervalMs: old + share * (Math.min(measured, old * LONGEST_IN_AVERAGES) - old),
    blocksMeasured: Math.min(total, BLOCKS_IN_AVERAGE),
  };
}

/** When the chain is expected at a height, in epoch milliseconds; null when height or rate is unknown. */
export function expectedAt(
  height: number,
  chain: Pick<ChainFacts, 'bestHeight' | 'heightGrewAt' | 'blockIntervalMs'>,
): number | null {
  const { bestHeight, heightGrewAt, blockIntervalMs = null } = chain;
  if (bestHeight === null || heightGrewAt === null || blockIntervalMs === null) return null;
  return heightGrewAt + Math.max(0, height - bestHeight) * blockIntervalMs;
}
