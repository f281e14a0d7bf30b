import type { ChainFacts } from './chain-facts.ts';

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

/** Whether the chain has made no block for longer than its longest normal interval. An unknown height is not a halt. */
export function isHalted(chain: ChainFacts, now: number): boolean {
  if (chain.bestHeight === null || chain.heightGrewAt === null || chain.maxBlockIntervalMs === null) return false;
  return now - chain.heightGrewAt > chain.maxBlockIntervalMs;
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
