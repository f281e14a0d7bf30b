import { isPrerelease } from '../import/version-text.ts';
import { versionInTag } from './name-template.ts';
import type { PublishedRelease } from './published-release.ts';

const BY_NUMBERS = new Intl.Collator('en', { numeric: true });

/**
 * The stable release with the highest version; null if there is none. The newest one may be a fix for an older line.
 * @param tagTemplate selects the component's releases in a repository that has several
 */
export function latestRelease(releases: readonly PublishedRelease[], tagTemplate: string): PublishedRelease | null {
  const stable = releases.filter(
    ({ tag, draft, prerelease }) =>
      !draft && !prerelease && !isPrerelease(tag) && /\d/.test(versionInTag(tagTemplate, tag) ?? ''),
  );
  return stable.sort((a, b) => BY_NUMBERS.compare(b.tag, a.tag))[0] ?? null;
}

/** Files may be replaced after a release is published, so it is as old as its newest file. Null if no time is known. */
export function releasedAt({ publishedAt, assets }: PublishedRelease): string | null {
  const times = [publishedAt, ...assets.map(({ updatedAt }) => updatedAt)].map((time) => Date.parse(time ?? ''));
  const known = times.filter((time) => !Number.isNaN(time));
  return known.length === 0 ? null : new Date(Math.max(...known)).toISOString();
}
