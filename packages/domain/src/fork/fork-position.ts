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
const UNREPORTED_BLOCKS = 30;

/**
 * Whether there is positive evidence that the node's old binary has stopped for the wanted fork. A height alone is
 * never enough, because a chain can pause at any block.
 * @param chainHeight the best height in the fleet, used for a node that reports none
 */
export function hasHalted(position: ForkPosition, wanted: WantedFork, chainHeight: number | null): boolean {
  const { notice, down, swappedBefore } = position;
  const height = position.height ?? chainHeight;
  if (notice !== null && isWanted(notice, wanted) && hasReached(notice, height, position)) return true;
  // A failed swap can leave a node without a notice, for example when its log has been rotated.
  return swappedBefore && notice === null && wanted.height !== null && isAt(wanted.height, height, down);
}

/**
 * Whether `announced` is the scheduled height. Rollouts used to be scheduled for the block before, which still works.
 */
export function isSameHeight(announced: number, scheduled: number): boolean {
  return announced === scheduled || announced === scheduled + 1;
}

function isWanted(notice: Fork, { height, plan }: WantedFork): boolean {
  if (plan !== null && notice.plan !== null) return notice.plan.toLowerCase() === plan.toLowerCase();
  return height === null || isSameHeight(notice.height, height);
}

function hasReached(notice: Fork, height: number | null, { down, swappedBefore }: ForkPosition): boolean {
  // Unlike a plan file, a halt message is never written ahead.
  const isLogged = notice.plan === null;
  if (height === null) return isLogged || down || swappedBefore;
  if (down && (isLogged || swappedBefore)) return height <= notice.height;
  return isAt(notice.height, height, down);
}

function isAt(fork: number, height: number | null, down: boolean): boolean {
  if (height === null) return down;
  return height <= fork && height >= fork - (down ? UNREPORTED_BLOCKS : 1);
}

/** Whether the node's height has not grown for at least this long. */
export function hasStoodFor({ heightGrewAt }: ForkPosition, ms: number, now: number): boolean {
  return heightGrewAt === null || now - heightGrewAt >= ms;
}
