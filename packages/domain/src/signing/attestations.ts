import type { Standing } from './signing.ts';
import { MARKS, type Mark } from './turns.ts';

/** An Ethereum validator as the beacon chain lists it. */
export interface BeaconValidator {
  readonly index: string;
  /** Such as `pending_queued`, `active_ongoing` or `exited_slashed`. */
  readonly status: string;
  readonly activationEpoch: number;
  readonly exitEpoch: number;
}

/** The status says so until the stake can be withdrawn, so an old slashing does not count for ever. */
function isSlashed({ status }: BeaconValidator): boolean {
  return status.endsWith('_slashed');
}

/** The indices of the validators that have to attest in an epoch. */
export function dueIn(epoch: number, validators: readonly BeaconValidator[]): string[] {
  return validators
    .filter((one) => one.activationEpoch <= epoch && epoch < one.exitEpoch && !isSlashed(one))
    .map(({ index }) => index);
}

export function standingIn(epoch: number, validators: readonly BeaconValidator[]): Standing {
  if (validators.some(isSlashed)) return 'slashed';
  return dueIn(epoch, validators).length > 0 ? 'active' : 'inactive';
}

/** What is known of one epoch's attestations. */
export interface EpochAttendance {
  readonly due: readonly string[];
  readonly unseen: ReadonlySet<string>;
  /** Those that have not been seen did not attest. */
  readonly isComplete: boolean;
  /** The share of a sample of the chain's other validators that missed it; null if that is unknown. */
  readonly othersMissed: number | null;
}

/** The shares of a node's keys, and of other validators, that missed an epoch in which nothing was wrong. */
export interface UsualMisses {
  readonly own: number;
  readonly others: number | null;
}

/** By this much the share of validators that miss an epoch may exceed the usual one. */
const TOLERANCE = 0.1;
/** About half of the indices of an old chain have exited, which leaves enough to see a drop of `TOLERANCE`. */
const SAMPLE_SIZE = 256;

/** Indices that stand for the rest of the chain. Only those below a known one are certain to exist. */
export function sampleBeside(own: readonly string[]): string[] {
  const highest = own.reduce((most, index) => Math.max(most, Number(index)), 0);
  const sample = new Set(Array.from({ length: SAMPLE_SIZE }, (_, at) => `${Math.floor((at * highest) / SAMPLE_SIZE)}`));
  for (const index of own) sample.delete(index);
  return [...sample];
}

/** Whether the chain's other validators did so much worse than usual that a miss says little about this node. */
export function isChainWideDrop(epoch: EpochAttendance, before: readonly UsualMisses[]): boolean {
  return dropOfChain(epoch, before) > TOLERANCE;
}

function dropOfChain({ othersMissed }: EpochAttendance, before: readonly UsualMisses[]): number {
  const usual = lowerMedian(before.flatMap(({ others }) => others ?? []));
  return othersMissed === null || usual === undefined ? 0 : Math.max(0, othersMissed - usual);
}

function lowerMedian(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[Math.ceil(values.length / 2) - 1];
}

/**
 * The mark of an epoch; null while it is open. It is missed if most keys missed it, or if clearly more keys than usual
 * missed both it and the next one, which tells silent keys from unlucky ones. The attestations of many keys are spread
 * over the epoch, so it counts as signed from the moment at which neither can happen.
 */
export function epochMark(epoch: EpochAttendance, before: readonly UsualMisses[], next?: EpochAttendance): Mark | null {
  const { unseen, isComplete } = epoch;
  const due = epoch.due.length;
  if (due === 0) return MARKS.notDue;
  const usual = lowerMedian(before.map(({ own }) => own));
  const tolerated = due * ((usual ?? 1) + dropOfChain(epoch, before) + TOLERANCE);
  const isShared = isChainWideDrop(epoch, before);
  const isLikeItsChain = isShared && unseen.size <= tolerated && unseen.size < due;
  if (unseen.size * 2 > due && !isLikeItsChain) return isComplete ? MARKS.missed : null;
  if (isShared || unseen.size <= tolerated) return isComplete && unseen.size > 0 ? MARKS.partly : MARKS.signed;
  if (!isComplete || next === undefined) return null;
  if ([...unseen].filter((index) => next.unseen.has(index)).length <= tolerated) return MARKS.partly;
  return next.isComplete ? MARKS.missed : null;
}
