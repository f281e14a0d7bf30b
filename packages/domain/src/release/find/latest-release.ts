import { isPrerelease } from '../import/version-text.ts';
import { compareVersions, isSameNumbering, variantOf } from './compare-versions.ts';
import { versionInTag } from './name-template.ts';
import type { PublishedRelease } from './published-release.ts';
import { isRetired, type VersionScheme } from './version-scheme.ts';

const YEAR_MS = 365 * 24 * 3_600_000;

/** The network whose own releases a node follows; empty for the ordinary ones. */
export function networkOf(version: string, { networks = [], prefixes = [] }: VersionScheme = {}): string {
  const prefix = prefixes.slice(1).find((network) => version.startsWith(`${network}-`));
  return prefix ?? networks.find((network) => network === variantOf(version)) ?? '';
}

/** Whether a release is over a year older than another. If its number is higher, the project has left that numbering. */
export function isLongBefore(one: PublishedRelease, other: PublishedRelease): boolean {
  return Date.parse(other.publishedAt ?? '') - Date.parse(one.publishedAt ?? '') > YEAR_MS;
}

/**
 * The highest stable release of the project's last year; null if there is none. Neither number nor date is enough: the
 * newest release may be a fix for an older line, and the highest may be of a numbering that was given up.
 * @param releases newest first
 * @param tagTemplate selects the component's releases in a repository that has several
 * @param running a node's version, which selects its network's releases
 */
export function latestRelease(
  releases: readonly PublishedRelease[],
  tagTemplate: string,
  scheme?: VersionScheme,
  running = '',
): PublishedRelease | null {
  const network = networkOf(running, scheme);
  const stable = releases.flatMap((release) => {
    const version = versionInTag(tagTemplate, release.tag) ?? '';
    // Projects mark the releases of their test networks as pre-releases.
    const isEarly = release.draft || isPrerelease(version) || (release.prerelease && network === '');
    return isEarly || !/^[^/]*\d[^/]*$/.test(version) || isRetired(version, scheme) ? [] : [{ release, version }];
  });
  const recent = stable.filter(({ release }) => !stable.some((other) => isLongBefore(release, other.release)));
  const ofNetwork = recent.filter(({ version }) => networkOf(version, scheme) === network);
  const plain = preferring(ofNetwork, ({ version }) => variantOf(version) === network);
  // Some projects give every release a suffix, and some have a prefix for each network.
  const ownVariant = preferring(plain, ({ version }) => variantOf(version) === variantOf(running));
  const hasPrefix = !/^v?\d/i.test(running);
  const own = preferring(ownVariant, ({ version }) => hasPrefix && isSameNumbering(version, running, scheme));
  // Repositories also have tags such as `nightly-5`, and tags that are no version at all.
  const [newest, ...others] = preferring(
    own,
    ({ version }) => isSameNumbering(version, version) && !isPrerelease(`-${version}`),
  );
  if (newest === undefined) return null;
  return others.reduce(
    (best, one) => ((compareVersions(one.version, best.version, scheme) ?? 0) > 0 ? one : best),
    newest,
  ).release;
}

/** The items that pass the test, or all of them if none does. */
function preferring<Item>(items: readonly Item[], test: (item: Item) => boolean): readonly Item[] {
  return items.some(test) ? items.filter(test) : items;
}

/** Files may be replaced after a release is published, so it is as old as its newest file. Null if no time is known. */
export function releasedAt({ publishedAt, assets }: PublishedRelease): string | null {
  const times = [publishedAt, ...assets.map(({ updatedAt }) => updatedAt)].map((time) => Date.parse(time ?? ''));
  const known = times.filter((time) => !Number.isNaN(time));
  return known.length === 0 ? null : new Date(Math.max(...known)).toISOString();
}
