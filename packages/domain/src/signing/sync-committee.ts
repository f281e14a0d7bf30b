import type { DutyWindow, NodeDuty } from '../node/node-duty.ts';

/** A client with more keys is in a committee so often that waiting would add days to the rollout of a fleet. */
export const MOST_KEYS_TO_WAIT = 100;
/** The longest wait, about 27 hours, and as long again for the rest of the rollout. */
const FORK_MARGIN_MS = 55 * 3_600_000;

/**
 * When a client's sync committee ends; null if it is in none, or in the next one too. So no wait outlasts one period.
 * @param seats those of its validators in the current and the next period
 */
export function syncCommitteeEnd(seats: readonly Pick<DutyWindow, 'until'>[], periodEnd: number): number | null {
  return seats.length > 0 && seats.every(({ until }) => until === periodEnd) ? periodEnd : null;
}

/**
 * The duty that every Ethereum validator has without any setting; null if the wait could make it miss a fork.
 * @param forkInMs the time until the chain's next fork; null if none is known
 */
export function syncCommitteeDuty(waitSeconds: number, forkInMs: number | null): NodeDuty | null {
  if (forkInMs !== null && forkInMs < FORK_MARGIN_MS) return null;
  return { name: 'sync-committee', free: false, waitSeconds, missing: [] };
}
