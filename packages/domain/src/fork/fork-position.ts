import type { Fork } from './fork.ts';

/** Where a node is relative to a fork, for the component that a rollout upgrades. */
export interface ForkPosition {
  /** The last height it reported; null if it never reported one. */
  readonly height: number | null;
  /** Epoch milliseconds; null if unknown. */
  readonly heightGrewAt: number | null;
  /** Its process has exited or does not answer, so `height` may be out of date. */
  readonly down: boolean;
  /** What its plan file or log announces. A plan file can be written ahead of its height, and stays after the fork. */
  readonly notice: Fork | null;
  /** An earlier rollout for the same height has already tried to swap it. */
  readonly swappedBefore: boolean;
  /**
   * Its binary has changed since the rollout started: its agent or Cosmovisor swapped it, and the result is pending.
   */
  readonly binaryChanged?: boolean;
}

/** The fork that a rollout is scheduled for. */
export interface WantedFork {
  /** Null: the rollout has no height, so any fork counts. */
  readonly height: number | null;
  /** Null: any plan, or a halt height. */
  readonly plan: string | null;
}

/** A process that exits at the fork may have made this many blocks since its last heartbeat. */
export const UNREPORTED_BLOCKS = 30;

/**
 * Whether there is positive evidence that the node's old binary has stopped for the wanted fork. A height alone is
 * never enough, because a chain can pause at any block.
 * @param chainHeight the best height in the fleet, used for a node that reports none
 */
export function hasHalted(position: ForkPosition, wanted: WantedFork, chainHeight: number | null): boolean {
  const { notice, down, swappedBefore } = position;
  const height = position.height ?? chainHeight;
  if (notice !== null && isWanted(notice, wanted, position) && hasReached(notice, height, position)) return true;
  // A failed swap can leave a node without a notice, for example when its log has been rotated.
  return swappedBefore && notice === null && wanted.height !== null && isAt(wanted.height, height, down);
}

/** Whether the node went down before it came to the fork, so that its data still needs the old binary. */
export function isDownBeforeFork(position: ForkPosition, fork: Fork): boolean {
  return position.down && (position.height ?? 0) < fork.height - 1 && !hasHalted(position, fork, null);
}

/**
 * Whether `announced` is the scheduled height. Rollouts used to be scheduled for the block before, which still works.
 */
export function isSameHeight(announced: number, scheduled: number): boolean {
  return announced === scheduled || announced === scheduled + 1;
}

function isWanted(notice: Fork, { height, plan }: WantedFork, { binaryChanged, swappedBefore }: ForkPosition): boolean {
  const isThatHeight = height === null || isSameHeight(notice.height, height);
  if (plan === null || notice.plan === null) return isThatHeight;
  // A log can quote the plan's name with any height, so a moved plan counts only once the host has swapped for it.
  return notice.plan.toLowerCase() === plan.toLowerCase() && (isThatHeight || binaryChanged || swappedBefore);
}

function hasReached(notice: Fork, height: number | null, { down, swappedBefore }: ForkPosition): boolean {
  // Only a plan has a file. A halt height is known from the log alone, which proves nothing without a height.
  if (height === null) return swappedBefore || (down && notice.plan !== null);
  return down && swappedBefore ? height <= notice.height : isAt(notice.height, height, down);
}

function isAt(fork: number, height: number | null, down: boolean): boolean {
  return height === null ? down : isCloseTo(fork, height, down ? UNREPORTED_BLOCKS : 1);
}

/** Whether a height is the fork's, or at most this many blocks before it. */
export function isCloseTo(fork: number, height: number | null, blocks: number): boolean {
  return height !== null && height <= fork && height >= fork - blocks;
}

/** Whether the node's height has not grown for at least this long. */
export function hasStoodFor({ heightGrewAt }: ForkPosition, ms: number, now: number): boolean {
  return heightGrewAt === null || now - heightGrewAt >= ms;
}
