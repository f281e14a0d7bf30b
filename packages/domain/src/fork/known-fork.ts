import { bareSha256 } from '../release/checksum.ts';
import { compareBaseVersions, compareVersions, isSameMinor, versionStep } from '../release/find/compare-versions.ts';
import { reportedVersion, type VersionScheme } from '../release/find/version-scheme.ts';
import { bareVersion } from '../release/import/version-text.ts';
import { type ForkPosition, hasHalted, UNREPORTED_BLOCKS } from './fork-position.ts';

/** Who says that there is a fork, most authoritative first. */
export const FORK_AUTHORITIES = ['governance', 'announcement', 'operator'] as const;

/** An upgrade in the calendar whose release must wait for its height. */
export interface KnownFork {
  /** The ID of the upcoming upgrade. */
  readonly id: string;
  readonly plan: string | null;
  /** Null for a plan that has no height yet. */
  readonly height: number | null;
  /** It is still being voted on. */
  readonly isProposed?: boolean;
  readonly authority: (typeof FORK_AUTHORITIES)[number];
  /** What its sources and manifests name as its release. Both are empty if nothing does. */
  readonly versions: readonly string[];
  readonly checksums: readonly string[];
  readonly scheme?: VersionScheme | undefined;
}

/** A release that is about to be installed. */
export interface ReleaseToInstall {
  readonly version: string;
  readonly checksums: readonly string[];
  /** The versions that it replaces; null for an unknown one. */
  readonly running: readonly (string | null)[];
}

/**
 * Why a release is taken for a fork's, strongest first. `later_version`: it is newer than the fork's release, so it
 * contains the fork. `unnamed`: nothing names the fork's release, and this one is more than a patch.
 */
const EVIDENCE = ['checksum', 'version', 'later_version', 'unnamed'] as const;
export type ForkEvidence = (typeof EVIDENCE)[number];

export interface ForkMatch {
  readonly fork: KnownFork;
  readonly evidence: ForkEvidence;
}

/** The fork that a release must wait for; null if there is none. */
export function forkOfRelease(release: ReleaseToInstall, forks: readonly KnownFork[]): ForkMatch | null {
  const matches = forks.flatMap((fork) => {
    const evidence = evidenceOf(release, fork);
    return evidence === null ? [] : [{ fork, evidence }];
  });
  // A manifest with a wrong height makes a fork of its own, with the same release. The chain's plan overrules it.
  const doubt = ({ evidence }: ForkMatch): number => Math.max(EVIDENCE.indexOf(evidence), 1);
  const rank = ({ fork }: ForkMatch): number => FORK_AUTHORITIES.indexOf(fork.authority);
  const height = ({ fork }: ForkMatch): number => fork.height ?? Number.MAX_SAFE_INTEGER;
  const isGuess = ({ evidence }: ForkMatch): number => Number(evidence === 'unnamed');
  return (
    matches.sort(
      (a, b) => isGuess(a) - isGuess(b) || rank(a) - rank(b) || doubt(a) - doubt(b) || height(a) - height(b),
    )[0] ?? null
  );
}

function evidenceOf({ version, checksums, running }: ReleaseToInstall, fork: KnownFork): ForkEvidence | null {
  const { scheme } = fork;
  const isAtLeast = (one: string | null, other: string): boolean =>
    one !== null && (isSame(one, other, scheme) || (compareVersions(one, other, scheme) ?? -1) >= 0);
  const isAhead = (named: string): boolean => running.some((one) => !isAtLeast(one, named));
  // Nodes that run its release already have nothing to lose by a patch or a config change.
  if (fork.versions.length > 0 && !fork.versions.some(isAhead)) return null;
  if (checksums.some((one) => fork.checksums.map(bareSha256).includes(bareSha256(one)))) return 'checksum';
  const names = [...fork.versions, ...(fork.plan === null ? [] : [fork.plan])].filter(isAhead);
  if (names.some((named) => isSame(version, named, scheme))) return 'version';
  const isKnownBefore = (named: string): boolean =>
    running.some((one) => one !== null && (compareVersions(one, named, scheme) ?? 0) < 0);
  // A release has the rules of its own hotfix, which matters to nodes that are older than both.
  const isUnfixed = (named: string): boolean =>
    compareBaseVersions(version, named, scheme) === 0 &&
    running.some((one) => compareBaseVersions(one ?? '', named, scheme) !== 0);
  const contains = (named: string): boolean =>
    isAtLeast(version, named) ||
    isUnfixed(named) ||
    (isSameMinor(version, named, scheme) && !running.some((one) => isSameMinor(one ?? '', named, scheme)));
  if (names.filter(isKnownBefore).some(contains)) return 'later_version';
  const isBigStep = running.some((one) => ['minor', 'major', 'unknown'].includes(versionStep(one, version, scheme)));
  return isBigStep && !hasNamedRelease(fork, running) ? 'unnamed' : null;
}

function isSame(one: string, other: string, scheme: VersionScheme | undefined): boolean {
  return (
    bareVersion(one) === bareVersion(other) ||
    (compareVersions(one, other, scheme) ?? compareBaseVersions(one, other, scheme)) === 0
  );
}

/** Most plans are named after their release, as `v20` on a chain that runs v19. Some only count the upgrades. */
export function hasNamedRelease(fork: KnownFork, running: readonly (string | null)[]): boolean {
  const majorOf = (version: string | null): number =>
    Number.parseInt(bareVersion(reportedVersion(version ?? '', fork.scheme)), 10);
  const isNext = (one: string | null): boolean =>
    (compareVersions(fork.plan ?? '', one ?? '', fork.scheme) ?? 0) > 0 && majorOf(fork.plan) - majorOf(one) <= 1;
  return fork.versions.length + fork.checksums.length > 0 || running.some(isNext);
}

/** When a rollout installs its release. */
export interface RolloutTiming {
  readonly height: number | null;
  /** The plan whose halt triggers the swap; null if there is none. */
  readonly plan: string | null;
}

/** Whether a rollout waits for the fork by itself. Rollouts used to be scheduled for the block before. */
export function waitsForFork({ height, plan }: RolloutTiming, fork: Pick<KnownFork, 'plan' | 'height'>): boolean {
  if (plan !== null && plan.toLowerCase() === fork.plan?.toLowerCase()) return true;
  return height !== null && height >= (fork.height ?? 0) - 1;
}

/**
 * Whether the node has yet to come to the fork. Without a height it has, since only a halt would show otherwise.
 * @param chainHeight stands in for a node that reports no height
 */
export function isBeforeFork(
  { height, plan }: Pick<KnownFork, 'plan' | 'height'>,
  position: ForkPosition | undefined,
  chainHeight: number | null,
): boolean {
  if (height === null) return true;
  if (position !== undefined && hasHalted(position, { height, plan }, chainHeight)) return false;
  const reported = position?.height ?? null;
  const isOutOfDate = position?.down && (reported ?? 0) >= height - UNREPORTED_BLOCKS;
  const at = isOutOfDate ? Math.max(reported ?? 0, chainHeight ?? 0) : (reported ?? chainHeight ?? 0);
  const stopsBefore = plan !== null || (chainHeight ?? 0) > height;
  return at < (stopsBefore ? height - 1 : height);
}

/** For example `plan "v19" at height 100`. */
export function knownForkText({ plan, height }: Pick<KnownFork, 'plan' | 'height'>): string {
  if (height === null) return `plan "${plan}", which has no height yet`;
  return plan === null ? `the fork at height ${height}` : `plan "${plan}" at height ${height}`;
}
