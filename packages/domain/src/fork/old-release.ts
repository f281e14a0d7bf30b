import { compareBaseVersions, isSameMinor } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';

/** The versions that nodes ran before a fork, and the one that they were given for it. */
export interface ForkVersions {
  readonly before: readonly string[];
  readonly release: string;
}

/** Whether a version is known to lack a fork: it is no newer than one that the fork replaced, or only a patch of that. */
export function lacksFork(version: string, { before, release }: ForkVersions, scheme?: VersionScheme): boolean {
  if ((compareBaseVersions(version, release, scheme) ?? 0) >= 0) return false;
  return before.some(
    (old) =>
      (compareBaseVersions(version, old, scheme) ?? 1) <= 0 ||
      (isSameMinor(version, old, scheme) && !isSameMinor(old, release, scheme)),
  );
}
