import { median, medianOf } from './agreement.ts';
import type { ChainFacts, ChainHeight } from './chain-height.ts';
import { STALL_TOLERANCE_MS } from './pace.ts';

/** A height and when it last grew, in epoch milliseconds. */
export interface Sighting {
  readonly height: number;
  readonly grewAt: number | null;
}

/** What one online node last said about the height. */
export interface HeightWitness extends Sighting {
  readonly isSyncing: boolean;
  readonly inMaintenance: boolean;
  /** It does not run or answer, has halted for a fork, or has no peers or sentries, so it would show no new block in any case. */
  readonly isCutOff?: boolean;
  /** What its agent read from the reference endpoint; null without one. */
  readonly reference: Sighting | null;
}

export interface AgreedHeight {
  readonly height: number;
  /** At least two nodes, or a node and the reference, have reached it. */
  readonly isConfirmed: boolean;
}

export interface WitnessClock extends Pick<ChainFacts, 'maxBlockIntervalMs' | 'blockIntervalMs'> {
  readonly now: number;
}

/** A chain counts as restarted when its height has not grown for this long and its nodes are below it. */
export const RESTARTED_AFTER_MS = 60_000;
/** Heartbeats are seconds old, so a node may be ahead of the median by this much. */
const AHEAD = { blocks: 10, ms: 60_000 } as const;

/**
 * The chain's height: the median of its nodes and its reference. Most of our nodes may stand still while the chain goes
 * on, so two that advance are enough. One that advances alone is believed only if there is at most one other witness,
 * or if no other has anything to say.
 * @returns null without witnesses
 */
export function agreedHeight(nodes: readonly HeightWitness[], clock: WitnessClock): AgreedHeight | null {
  const head = Math.max(...nodes.map(heightOf));
  // A node that catches up, that we are restarting or that is cut off knows nothing about the chain's head.
  const informed = nodes.filter((node) =>
    isMoving(node, clock) ? !node.isSyncing : !node.inMaintenance && !isCutOffBelow(head, node, clock),
  );
  const reference = referenceOf(nodes);
  const voters = [...(informed.length > 0 ? informed : nodes), ...reference];
  const ofAll = medianOf(voters.map(heightOf));
  if (ofAll === null) return null;
  const atHead = voters.filter((one) => isMoving(one, clock));
  // One that catches up does show that the chain has gone on, once it has passed those that stand still.
  const passing = nodes.filter((one) => !voters.includes(one) && isMoving(one, clock) && one.height > ofAll);
  const moving = atHead.length >= 2 ? atHead : [...atHead, ...passing];
  const isEnough = moving.length >= 2 || nodes.length + reference.length <= 2;
  // Those that catch up may be far apart, and the two that are furthest know most about the chain.
  const leading = moving.some((one) => 'isSyncing' in one && one.isSyncing)
    ? moving.toSorted((a, b) => b.height - a.height).slice(0, 2)
    : moving;
  const height = Math.max(ofAll, medianOf((isEnough ? leading : []).map(heightOf)) ?? 0);
  return { height, isConfirmed: [...voters, ...passing].filter((one) => one.height >= height).length >= 2 };
}

/** A node that is cut off still speaks against a height that its chain cannot have reached since its last block. */
function isCutOffBelow(head: number, node: HeightWitness, { now, blockIntervalMs }: WitnessClock): boolean {
  const { isCutOff, height, grewAt } = node;
  if (!isCutOff || grewAt === null || !blockIntervalMs) return false;
  return height < head && head <= plausibleHeight(height + (2 * (now - grewAt)) / blockIntervalMs, blockIntervalMs);
}

/** The reference as one more witness. Hosts relay it, so one host alone would have two votes against two others. */
function referenceOf(nodes: readonly HeightWitness[]): Sighting[] {
  const relayed = nodes.flatMap(({ reference }) => reference ?? []);
  const middle = median(relayed, heightOf);
  return middle !== null && (relayed.length >= 2 || nodes.length <= 2) ? [middle] : [];
}

/** Half of the longest pause, so that a stuck node is left out before it makes its chain look halted. */
function isMoving({ grewAt }: Sighting, { now, maxBlockIntervalMs }: WitnessClock): boolean {
  return grewAt !== null && now - grewAt <= (maxBlockIntervalMs ?? STALL_TOLERANCE_MS) / 2;
}

function heightOf({ height }: Sighting): number {
  return height;
}

/**
 * The lower height at which a chain goes on after a restart, as of a testnet, or after a wrong height was stored. Null
 * while the stored one holds: it has grown lately, or a node is at it and no two advance below it.
 */
export function restartedAt(
  stored: ChainHeight,
  nodes: readonly HeightWitness[],
  clock: WitnessClock,
): AgreedHeight | null {
  const { bestHeight, grewAt } = stored;
  if (bestHeight === null || grewAt === null || clock.now - grewAt <= RESTARTED_AFTER_MS) return null;
  const agreed = agreedHeight(nodes, clock);
  if (agreed === null || agreed.height >= bestHeight) return null;
  const advancing = nodes.filter((node) => !node.isSyncing && isMoving(node, clock));
  return advancing.length >= 2 || nodes.every(({ height }) => height < bestHeight) ? agreed : null;
}

/** The greatest height that a node can report without contradicting the others. */
export function plausibleHeight(chainHeight: number, blockIntervalMs: number | null): number {
  return chainHeight + Math.max(AHEAD.blocks, Math.ceil(AHEAD.ms / (blockIntervalMs || AHEAD.ms)));
}
