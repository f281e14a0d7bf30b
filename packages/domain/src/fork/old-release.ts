import { compareBaseVersions, isSameMinor, versionStep } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';

/** The versions that nodes ran before a fork, and the one that they were given for it. */
export interface ForkVersions {
  readonly before: readonly string[];
  readonly release: string;
}

/**
 * Whether a version lacks a fork: it is of an earlier major version than the fork's release, no newer than one that the
 * fork replaced, or only a patch of that. Others in between may be earlier releases for the same fork.
 */
export function lacksFork(version: string, { before, release }: ForkVersions, scheme?: VersionScheme): boolean {
  if ((compareBaseVersions(version, release, scheme) ?? 0) >= 0) return false;
  if (versionStep(version, release, scheme) === 'major') return true;
  return before.some(
    (old) =>
      (compareBaseVersions(version, old, scheme) ?? 1) <= 0 ||
      (isSameMinor(version, old, scheme) && !isSameMinor(old, release, scheme)),
  );
}
