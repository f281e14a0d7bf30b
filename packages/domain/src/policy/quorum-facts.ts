/** A share as two whole numbers, so that "reaches a third" is never a question of rounding. */
export interface ExactShare {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** The quorum settings of a chain. */
export interface QuorumRule {
  /** The share of the voting power that is down in this fleet must stay below this. */
  readonly limit: ExactShare;
  /** The node types that vote. Unknown voting power is a risk only for these. */
  readonly nodeTypes: readonly string[];
  /** The chain's profile has no such settings. */
  readonly byDefault?: boolean;
  /** The chain is from before the default, so plans warn and nothing waits. */
  readonly onlyWarns?: boolean;
}

const THIRD: ExactShare = { numerator: 1n, denominator: 3n };

/** Unknown power delays nothing here, because earlier agents report none. */
export const DEFAULT_QUORUM: QuorumRule = { limit: THIRD, nodeTypes: [], byDefault: true };

/** A node's part in its chain's quorum. */
export interface Voter {
  /** The same for all nodes that sign as one validator. */
  readonly key: string;
  /** Null if it is unknown. */
  readonly power: bigint | null;
  /** Its power is part of `down` already. */
  readonly isCounted: boolean;
  /** It stands still with its chain, so there is no quorum to lose. */
  readonly isHalted: boolean;
}

/** The voting power of a chain at the time of the decision. */
export interface QuorumFacts extends QuorumRule {
  readonly chain: string;
  /** The total of the whole chain, including other operators' validators; null if none was reported. */
  readonly total: bigint | null;
  /** What this fleet's offline validators hold of it, this rollout's nodes in flight included. */
  readonly down: bigint;
  /** Names of the nodes that hold it. */
  readonly names: readonly string[];
  /** Names of unavailable voting nodes whose power is unknown. */
  readonly unknown: readonly string[];
  /** Names of the nodes with voting power that a rollout is changing. */
  readonly inFlight: readonly string[];
  /** The power of other validators that the latest commits lack. */
  readonly others: bigint;
  /** By node id. */
  readonly voters: ReadonlyMap<string, Voter>;
}

/** The stop of one validator. */
export interface ValidatorStop {
  readonly power: bigint;
  /** What it adds to `down`, together with the nodes that are about to stop. */
  readonly added: bigint;
  /** No other node with voting power is being changed, or about to be. */
  readonly isAlone: boolean;
}

/** The offline share at which the chain halts. A lower limit is caution about our own validators only. */
export function haltingShare(limit: ExactShare): ExactShare {
  return staysBelow(limit.numerator, limit.denominator, THIRD) ? THIRD : limit;
}

/** Whether the validator may stop. One that reaches a limit by itself would wait forever, so it goes alone. */
export function hasRoom(
  { total, limit, down, others }: QuorumFacts,
  { power, added, isAlone }: ValidatorStop,
): boolean {
  if (total === null) return false;
  const fits = (offline: bigint, share: ExactShare): boolean =>
    staysBelow(power, total, share) ? staysBelow(offline, total, share) : isAlone;
  return fits(down + added, limit) && fits(down + added + others, haltingShare(limit));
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
