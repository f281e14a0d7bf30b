import type { ChainFacts } from './chain-facts.ts';

/** Best height of a chain over its fleet and when it last grew, by the server's clock. */
export interface ChainHeight {
  readonly bestHeight: number | null;
  readonly grewAt: number | null;
}

/** The height that one node reported; null when its metrics had none. */
export interface HeightReport {
  readonly height: number | null;
  /** Server receive time, epoch milliseconds. */
  readonly receivedAt: number;
}

/** A node's own height and when it last grew. */
export type NodeHeight = { readonly height: number | null; readonly grewAt: number | null };

/** The chain's height after some reports; a height below the best changes nothing. */
export function advanceChainHeight(before: ChainHeight, reports: readonly HeightReport[]): ChainHeight {
  return reports.reduce<ChainHeight>((best, { height, receivedAt }) => {
    if (height === null || (best.bestHeight !== null && height <= best.bestHeight)) return best;
    return { bestHeight: height, grewAt: Math.max(receivedAt, best.grewAt ?? receivedAt) };
  }, before);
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
