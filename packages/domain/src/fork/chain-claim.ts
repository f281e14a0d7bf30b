import type { ChainFacts } from '../health/chain-height.ts';
import { compareBaseVersions } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import { type Fork, forkText } from './fork.ts';

/** A rollout that has a chain, or wants it. */
export interface Claimant {
  readonly binary: string;
  readonly version: string;
  readonly scheme?: VersionScheme | undefined;
  /** Of its downloads, sorted. */
  readonly checksums: readonly string[];
  readonly manifestHash: string | null;
  /** The height that it waits for. */
  readonly height: number | null;
  /** Set if its agents swap by themselves at that height. */
  readonly fork: Fork | null;
  readonly setsHaltHeight: boolean;
  readonly healthWaitMs: number;
  /** The nodes that it would upgrade; null if they are not known yet. */
  readonly nodeIds: readonly string[] | null;
}

/** An active rollout whose agents swap by themselves, and which has not changed a node yet. */
export interface ArmedRollout extends Claimant {
  readonly id: string;
  readonly fork: Fork;
}

export type ChainPace = Pick<ChainFacts, 'bestHeight' | 'blockIntervalMs'>;

export type ChainClaim =
  /**
   * `patch`: it has the chain until it ends or the fork is near. `replace`: it takes over node by node. `beside`: it
   * arms the nodes of another client for the same fork.
   */
  | { readonly kind: 'patch' | 'replace' | 'beside'; readonly armed: ArmedRollout }
  | { readonly kind: 'refused'; readonly why: string };

/** Within this many blocks, the agents prepare their swaps. */
const LAST_BLOCKS = 30;
/** Assumed while the block rate is unknown. Few chains are faster. */
const FAST_BLOCK_MS = 500;
const RESTART_MS = 60_000;

/**
 * Whether a rollout may have a chain on which others are armed, and why not.
 * @param armed oldest first; not empty
 */
export function decideClaim(wanted: Claimant, armed: readonly ArmedRollout[], chain: ChainPace): ChainClaim {
  const own = armed.findLast(({ binary }) => binary === wanted.binary);
  const newest = own ?? armed.at(-1);
  if (newest === undefined) throw new Error('no rollout is armed');
  const isPatch = wanted.height === null;
  for (const one of armed.toReversed()) {
    const problem = isPatch ? whyNoPatch(wanted, one, chain) : whyNoFork(wanted, one, one === own);
    if (problem === null) continue;
    const what = `Rollout ${one.id} has armed ${one.binary} ${one.version} for ${forkText(one.fork)}`;
    return { kind: 'refused', why: `${what}. ${problem}` };
  }
  return { kind: isPatch ? 'patch' : own ? 'replace' : 'beside', armed: newest };
}

function whyNoFork(wanted: Claimant, armed: ArmedRollout, isReplaced: boolean): string | null {
  const isSameFork =
    wanted.fork?.height === armed.fork.height && wanted.fork.plan?.toLowerCase() === armed.fork.plan?.toLowerCase();
  if (!isSameFork)
    return 'Only a release for the same fork can replace it or be armed beside it: wait for it to finish, or cancel it.';
  if (wanted.binary === armed.binary) return isReplaced ? whyNoReplacement(wanted, armed) : null;
  const covered = new Set(armed.nodeIds);
  return wanted.nodeIds?.some((id) => covered.has(id))
    ? `Some nodes run both ${armed.binary} and ${wanted.binary}, and only one component of a node can be armed.`
    : null;
}

function whyNoReplacement(wanted: Claimant, armed: ArmedRollout): string | null {
  const isSame = wanted.manifestHash === armed.manifestHash && wanted.checksums.join() === armed.checksums.join();
  const covered = new Set(armed.nodeIds ?? wanted.nodeIds);
  if (isSame && (wanted.nodeIds ?? []).every((id) => covered.has(id)))
    return 'It already has this release and these nodes.';
  return armed.setsHaltHeight && !wanted.setsHaltHeight
    ? 'It has set the halt height, so its replacement needs fork.halt_config too, or the new binary would halt again.'
    : null;
}

function whyNoPatch(patch: Claimant, armed: ArmedRollout, chain: ChainPace): string | null {
  if (patch.binary === armed.binary && isOfFork(patch, armed)) {
    return `${patch.version} is not older than that release, so it must wait for the height too. To replace the armed release, declare the same fork for it.`;
  }
  const { height } = armed.fork;
  if (chain.bestHeight === null) return "No node reports the chain's height, so a patch could run into the fork.";
  // The first node must be able to finish before the patch is canceled.
  const neededMs = marginMs(patch.healthWaitMs) + patch.healthWaitMs;
  if (!isWithin(neededMs, height, chain)) return null;
  const minutes = Math.ceil(neededMs / 60_000);
  const blocks = Math.max(0, height - chain.bestHeight);
  return `The fork is too close for a patch, with ${blocks} blocks to go: a patch needs ${minutes} minutes and more than ${LAST_BLOCKS} blocks. Wait for the fork, or cancel that rollout.`;
}

/** A release candidate of the fork's version has its consensus rules too. */
function isOfFork(patch: Claimant, armed: ArmedRollout): boolean {
  if (patch.checksums.some((checksum) => armed.checksums.includes(checksum))) return true;
  const final = patch.version.replace(/[-.]?(?:alpha|beta|rc).*$/i, '');
  return (compareBaseVersions(final, armed.version, patch.scheme) ?? -1) >= 0;
}

/**
 * Whether a patch must give the chain back: a node that it starts now might not be checked, and rolled back if need be,
 * before the fork.
 */
export function mustGiveBack(height: number, healthWaitMs: number, chain: ChainPace): boolean {
  return isWithin(marginMs(healthWaitMs), height, chain);
}

/** Counts blocks from now, because a chain that has halted, and may need the patch, gets no nearer to its fork. */
function isWithin(ms: number, height: number, { bestHeight, blockIntervalMs }: ChainPace): boolean {
  if (bestHeight === null) return false;
  const blocks = height - bestHeight;
  return blocks <= LAST_BLOCKS || blocks * (blockIntervalMs ?? FAST_BLOCK_MS) <= ms;
}

function marginMs(healthWaitMs: number): number {
  return 2 * healthWaitMs + RESTART_MS;
}
