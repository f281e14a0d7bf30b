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

/**
 * The mark of an epoch; null while it is open. The attestations of many keys are spread over the epoch, so it counts as
 * signed from the moment at which it can no longer be missed by most of them.
 * @param isComplete whether those that have not been seen did not attest
 */
export function epochMark(due: number, seen: number, isComplete: boolean): Mark | null {
  if (due === 0) return MARKS.notDue;
  if (seen * 2 < due) return isComplete ? MARKS.missed : null;
  return isComplete && seen < due ? MARKS.partly : MARKS.signed;
}
