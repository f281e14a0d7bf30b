/** The node label that names its failure domain. */
export const ZONE_LABEL = 'zone';

/** A BFT chain makes no blocks when more than this share of its validators is down. */
export const QUORUM_SHARE = 1 / 3;

export interface ShareInput {
  /** The zone of each node of each batch, in order; null: the node has no zone. */
  readonly batches: readonly (readonly (string | null)[])[];
  readonly maxInFlight: number | null;
  /** Nodes of the chain and type, including skipped ones. */
  readonly nodes: number;
  readonly nodesByZone: ReadonlyMap<string, number>;
}

/** The most nodes of a fleet or of one of its zones that are down at the same time. */
export interface NodeShare {
  /** Null for the whole fleet. */
  readonly zone: string | null;
  /** The first batch that stops this many nodes. */
  readonly batchIndex: number;
  readonly down: number;
  readonly of: number;
}

/**
 * The largest share of the fleet, and of each zone in the plan, that one batch stops at once. Every node of a batch is
 * stopped for a while, at most `maxInFlight` together. It counts nodes, since voting power is not known here.
 */
export function largestShares(input: ShareInput): NodeShare[] {
  const { batches, maxInFlight, nodes, nodesByZone } = input;
  const largest = new Map<string | null, NodeShare>();
  const note = (zone: string | null, batchIndex: number, count: number, of: number) => {
    const down = Math.min(count, maxInFlight ?? count);
    if (down > (largest.get(zone)?.down ?? 0)) largest.set(zone, { zone, batchIndex, down, of });
  };
  for (const [batchIndex, zones] of batches.entries()) {
    note(null, batchIndex, zones.length, nodes);
    const counts = new Map<string, number>();
    for (const zone of zones) if (zone !== null) counts.set(zone, (counts.get(zone) ?? 0) + 1);
    for (const [zone, count] of counts) note(zone, batchIndex, count, nodesByZone.get(zone) ?? count);
  }
  return [...largest.values()].sort((one, other) => (one.zone ?? '').localeCompare(other.zone ?? ''));
}

/** Whether enough nodes are down at once to risk a quorum. A fleet of one node has no quorum to lose. */
export function endangersQuorum({ down, of }: Pick<NodeShare, 'down' | 'of'>): boolean {
  return of > 1 && down / of > QUORUM_SHARE;
}
