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
}
