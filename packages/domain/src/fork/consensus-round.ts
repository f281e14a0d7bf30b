import { type JsonPath, selectJson } from '../health/probe-value.ts';

/** The votes that one node has seen for the block that the chain is trying to agree on. */
export interface ConsensusRound {
  readonly height: number;
  readonly round: number;
  /** The voting power that has voted, for any block or for none. It can exceed 2^53. */
  readonly votedPower: bigint;
  readonly totalPower: bigint;
  /** Whether the node's own vote is among them; null if the node is not a validator. */
  readonly ownVote: boolean | null;
}

/** The steps of a CometBFT round in which a node casts its two votes. */
const PREVOTE_STEP = 4;
const PRECOMMIT_STEP = 6;
const ROUNDS = ['round_state', 'height_vote_set'] as const;
/** A vote names its validator by the first six bytes of its address. */
const FINGERPRINT_DIGITS = 12;

/**
 * Reads the results of CometBFT's `consensus_state` and `status`, which have this form from 0.34 to 1.0.
 * @returns null if the node has not voted at this height yet, as during block sync, or the answer has another form
 */
export function consensusRoundOf(consensusState: unknown, status: unknown): ConsensusRound | null {
  const position = /^(\d{1,15})\/(\d{1,9})\/(\d{1,3})$/.exec(
    textAt(consensusState, 'round_state', 'height/round/step'),
  );
  if (position === null) return null;
  const step = Number(position[3]);
  // The node's latest vote is what it waits on. A round that has just begun has none, so the one before it counts.
  const round = Number(position[2]) - (step < PREVOTE_STEP ? 1 : 0);
  const kind = step < PREVOTE_STEP || step >= PRECOMMIT_STEP ? 'precommits' : 'prevotes';
  const tally = / (\d{1,19})\/(\d{1,19}) = [\d.]+$/.exec(textAt(consensusState, ...ROUNDS, round, `${kind}_bit_array`));
  const [votedPower, totalPower] = [BigInt(tally?.[1] ?? 0), BigInt(tally?.[2] ?? 0)];
  if (totalPower === 0n || votedPower > totalPower) return null;
  const ownVote = ownVoteIn(consensusState, round, status);
  return { height: Number(position[1]), round, votedPower, totalPower, ownVote };
}

/** A node lists its own vote only after writing it to disk, so its votes in the round before count too. */
function ownVoteIn(consensusState: unknown, round: number, status: unknown): boolean | null {
  const address = textAt(status, 'validator_info', 'address');
  const isValidator = /^[1-9]/.test(textAt(status, 'validator_info', 'voting_power'));
  const lists = [round, round - 1]
    .flatMap((one) => ['prevotes', 'precommits'].map((kind) => valueAt(consensusState, ...ROUNDS, one, kind)))
    .filter((list) => Array.isArray(list));
  if (!isValidator || address.length < FINGERPRINT_DIGITS || lists.length === 0) return null;
  const mark = `:${address.slice(0, FINGERPRINT_DIGITS).toUpperCase()} `;
  return lists.flat().some((vote) => typeof vote === 'string' && vote.includes(mark));
}

function valueAt(document: unknown, ...path: JsonPath): unknown {
  const { depth, value } = selectJson(document, path);
  return depth === path.length ? value : undefined;
}

function textAt(document: unknown, ...path: JsonPath): string {
  const value = valueAt(document, ...path);
  return typeof value === 'string' ? value : '';
}

/** Whether enough power has voted to make a block: more than two thirds. */
export function hasQuorum({ votedPower, totalPower }: ConsensusRound): boolean {
  return votedPower * 3n > totalPower * 2n;
}

/** The share that has voted, from 0 to 1, rounded down to a hundredth of a percent. */
export function votedShare({ votedPower, totalPower }: ConsensusRound): number {
  return Number((votedPower * 10_000n) / totalPower) / 10_000;
}

/** A share from `votedShare` as `41.25 %`. */
export function percentText(share: number): string {
  return `${Number((share * 100).toFixed(2))} %`;
}
