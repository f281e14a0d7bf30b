/** A share as two whole numbers, so that "reaches a third" is never a question of rounding. */
export interface ExactShare {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** The quorum settings of a chain's profile. */
export interface QuorumRule {
  /** The share of the voting power that is down must stay below this. */
  readonly limit: ExactShare;
  /** The node types that vote. Unknown voting power is a risk only for these. */
  readonly nodeTypes: readonly string[];
}

/** The voting power of a chain at the time of the decision. */
export interface QuorumFacts extends QuorumRule {
  readonly chain: string;
  /** The total of the whole chain, including other operators' validators; null if none was reported. */
  readonly total: bigint | null;
  /** What this fleet's unavailable nodes hold of it, this rollout's nodes in flight included. */
  readonly down: bigint;
  /** Names of the nodes that hold it. */
  readonly names: readonly string[];
  /** Names of unavailable voting nodes whose power is unknown. */
  readonly unknown: readonly string[];
}

/** Whether the chain keeps its quorum with this much power down. The share must be strictly below the limit. */
export function staysBelow(down: bigint, total: bigint, { numerator, denominator }: ExactShare): boolean {
  return down * denominator < numerator * total;
}

/** A share for display, such as `0.34`. It is rounded up to a hundredth so that it never looks too small. */
export function shareText(part: bigint, total: bigint): string {
  const hundredths = total === 0n ? 0n : (part * 100n + total - 1n) / total;
  return `${hundredths / 100n}.${String(hundredths % 100n).padStart(2, '0')}`;
}

/** Parses a fraction such as `1/3`; null unless it is between 0 and 1. */
export function parseShare(text: string): ExactShare | null {
  const [, numerator = '', denominator = ''] = /^(\d{1,6})\/(\d{1,6})$/.exec(text) ?? [];
  if (denominator === '') return null;
  const share = { numerator: BigInt(numerator), denominator: BigInt(denominator) };
  return share.numerator > 0n && share.numerator <= share.denominator ? share : null;
}
