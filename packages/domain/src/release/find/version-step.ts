import { bareVersion } from '../import/version-text.ts';
import { compareVersions, isSameMinor } from './compare-versions.ts';
import { reportedVersion, type VersionScheme } from './version-scheme.ts';

/** The steps that a policy can allow, smallest first. */
export const RELEASE_STEPS = ['patch', 'minor'] as const;
export type ReleaseStep = (typeof RELEASE_STEPS)[number];

/** `unknown`: one of the versions is missing, or is a name or a commit. */
export type VersionStep = ReleaseStep | 'major' | 'same' | 'downgrade' | 'unknown';

/** The step from one version to another. Below 1.0.0 the minor number marks breaking changes, so it counts as major. */
export function versionStep(from: string | null, to: string | null, scheme?: VersionScheme): VersionStep {
  const order = from === null || to === null ? null : compareVersions(to, from, scheme);
  if (from === null || to === null || order === null) return 'unknown';
  if (order <= 0) return order === 0 ? 'same' : 'downgrade';
  if (isSameMinor(from, to, scheme)) return 'patch';
  const major = majorOf(reportedVersion(from, scheme));
  return major === majorOf(reportedVersion(to, scheme)) && major !== 0 ? 'minor' : 'major';
}

function majorOf(version: string): number {
  return Number(/\d+/.exec(bareVersion(version))?.[0]);
}

/** Whether `to` is known to be newer than `from`. */
export function isNewer(to: string | null, from: string | null, scheme?: VersionScheme): boolean {
  return ['patch', 'minor', 'major'].includes(versionStep(from, to, scheme));
}

/** Whether a version has a suffix after a hyphen. That makes it a pre-release or a variant, such as `-mocha`. */
export function hasSuffix(version: string): boolean {
  return /^[\d.]+-/.test(bareVersion(version));
}
