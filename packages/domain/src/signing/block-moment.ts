import { asRecord, asText, heightOf } from '../release/import/announcement.ts';
import { nextProposers, type RotatingValidator, totalPower } from './proposer-rotation.ts';
import { bestMoment, RESTART_MS } from './stop-moment.ts';

/** A chain whose next block is this late stands still, and its validator may be waiting for the fix. */
export const STANDSTILL_MS = 15_000;
/** Limits how many proposers are computed. */
const SHORTEST_BLOCK_MS = 250;
/** CometBFT's step between a commit and the next round, in which late votes still join that commit. */
const NEW_HEIGHT_STEP = 1;
/** A vote names its validator by the first six bytes of its address. */
const FINGERPRINT_DIGITS = 12;

/** Where consensus stands on one CometBFT validator. */
export interface ConsensusView {
  readonly address: string;
  /** The block that comes next. */
  readonly height: number;
  readonly round: number;
  /** When its first round begins or began, in epoch milliseconds by the node's clock. */
  readonly startsAt: number;
  readonly isBetweenBlocks: boolean;
  /** Whether the commit of the last block has this validator's vote. */
  readonly hasVoted: boolean;
  readonly proposer: string;
  readonly validators: readonly RotatingValidator[];
}

/** Reads the result of `dump_consensus_state`. @returns null if it has another form */
export function consensusViewOf(dump: unknown, address: string): ConsensusView | null {
  const state = asRecord(asRecord(dump)?.round_state);
  const set = asRecord(state?.validators);
  const [listed, votes] = [set?.validators, asRecord(state?.last_commit)?.votes];
  const [height, proposer] = [heightOf(state?.height), asText(asRecord(set?.proposer)?.address)];
  const startsAt = Date.parse(asText(state?.start_time) ?? '');
  if (!Array.isArray(listed) || !Array.isArray(votes) || height === null || proposer === null) return null;
  const validators = listed.flatMap((entry) => validatorOf(entry) ?? []);
  if (validators.length === 0 || validators.length < listed.length || Number.isNaN(startsAt)) return null;
  const mark = `:${address.slice(0, FINGERPRINT_DIGITS)} `;
  return {
    address,
    height,
    round: Number(state?.round),
    startsAt,
    isBetweenBlocks: state?.step === NEW_HEIGHT_STEP,
    hasVoted: votes.some((vote) => typeof vote === 'string' && vote.includes(mark)),
    proposer,
    validators,
  };
}

function validatorOf(entry: unknown): RotatingValidator | null {
  const { address, voting_power: power, proposer_priority: priority } = asRecord(entry) ?? {};
  if (typeof address !== 'string' || typeof power !== 'string' || typeof priority !== 'string') return null;
  if (!/^[1-9]\d{0,18}$/.test(power) || !/^-?\d{1,19}$/.test(priority)) return null;
  return { address, power: BigInt(power), priority: BigInt(priority) };
}

/** With a third of the voting power a validator cannot miss a block, because the chain waits for it. */
export function canMissBlocks({ address, validators }: ConsensusView): boolean {
  const own = validators.find((one) => one.address === address);
  return own !== undefined && own.power * 3n < totalPower(validators);
}

/**
 * The block that the validator should propose before it is stopped; null if no later block is a better moment.
 * @param blockMs the time between two blocks
 * @param leftMs how much longer the stop may wait
 */
export function proposalToAwait(view: ConsensusView, blockMs: number, leftMs: number): number | null {
  // Later rounds have moved the priorities on.
  if (view.round !== 0) return null;
  const interval = Math.max(blockMs, SHORTEST_BLOCK_MS);
  // One block is kept in reserve, so that the wait does not run out just before the proposal.
  const latest = Math.max(0, Math.floor(leftMs / interval) - 1);
  const restart = Math.ceil(RESTART_MS / interval);
  const proposals = [view.proposer, ...nextProposers(view.validators, latest + restart)].flatMap((proposer, index) =>
    proposer === view.address ? [{ from: index, until: index + 1 }] : [],
  );
  const blocks = bestMoment([proposals], { now: 0, latest, restart });
  return blocks === 0 ? null : view.height + blocks - 1;
}
