import { compareVersions, isNewerThanSome, isSameMinor, variantOf } from '../release/find/compare-versions.ts';
import { isLongBefore, networkOf } from '../release/find/latest-release.ts';
import { DEFAULT_TAG, typedVersion, versionInTag } from '../release/find/name-template.ts';
import type { PublishedRelease } from '../release/find/published-release.ts';
import { isRetired, type VersionScheme } from '../release/find/version-scheme.ts';
import { isPrerelease } from '../release/import/version-text.ts';

/** A release of one component. */
export interface ComponentRelease {
  readonly published: PublishedRelease;
  /** For a manifest's `target_version`, spelled as `hoodctl upgrade CHAIN latest` does. */
  readonly version: string;
  readonly prerelease: boolean;
}

/** Bounds the requests and calendar entries for a fleet that is far behind. */
const MAX_RELEASES = 10;

/** The published releases whose tag fits the component. A repository may have several lines of tags. */
export function componentReleases(releases: readonly PublishedRelease[], template = DEFAULT_TAG): ComponentRelease[] {
  return releases.flatMap((published) => {
    const { tag, draft, prerelease } = published;
    if (draft || !/^[^/]*\d[^/]*$/.test(versionInTag(template, tag) ?? '')) return [];
    const version = template === DEFAULT_TAG ? tag : typedVersion(template, tag);
    return [{ published, version, prerelease: prerelease || isPrerelease(version) }];
  });
}

/** The highest releases that are newer than some node's version, and the last patch of each version that nodes run. */
export function wantedReleases(
  releases: readonly ComponentRelease[],
  running: readonly string[],
  prereleases: boolean,
  scheme?: VersionScheme,
): ComponentRelease[] {
  const offered = running.flatMap((one) => releasesAfter(one, releases, prereleases, scheme));
  const newer = [...new Set(offered)].sort((a, b) => compareVersions(b.version, a.version, scheme) ?? 0);
  const patches = running.flatMap((one) => newer.find(({ version }) => isSameMinor(version, one, scheme)) ?? []);
  return [...new Set([...newer.slice(0, MAX_RELEASES), ...patches])];
}

/** The releases that a node of this version could move on to. */
export function releasesAfter(
  running: string,
  releases: readonly ComponentRelease[],
  prereleases: boolean,
  scheme?: VersionScheme,
): ComponentRelease[] {
  const own = releases.find(({ version }) => compareVersions(version, running, scheme) === 0);
  const network = networkOf(running, scheme);
  // Some projects give every release a suffix.
  const hasPlain = releases.some(({ version, prerelease }) => !prerelease && variantOf(version) === '');
  return releases.filter(({ version, prerelease, published }) => {
    if (!isNewerThanSome(version, [running], scheme) || (own && isLongBefore(published, own.published))) return false;
    if (isRetired(version, scheme) && !isRetired(running, scheme)) return false;
    if (network !== '') return networkOf(version, scheme) === network;
    const isOtherVariant = !['', variantOf(running)].includes(variantOf(version));
    return prereleases || !(prerelease || networkOf(version, scheme) !== '' || (isOtherVariant && hasPlain));
  });
}
