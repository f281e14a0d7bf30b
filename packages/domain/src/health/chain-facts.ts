export interface ChainFacts {
  readonly chainProfileId: string;
  /** Best height over the fleet; null when no node reports one. */
  readonly bestHeight: number | null;
  /** When the best height last grew; null when unknown. */
  readonly heightGrewAt: number | null;
  /** The chain's longest normal pause between blocks; null: the chain has no such check. */
  readonly maxBlockIntervalMs: number | null;
  /** The average block interval that the fleet has seen, in milliseconds; null or omitted if not known yet. */
  readonly blockIntervalMs?: number | null;
  /** The fork height at which a node of the chain has announced a halt; null or omitted if none has. */
  readonly haltNoticeHeight?: number | null;
}
