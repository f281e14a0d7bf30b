import { type AnnouncedFile, type Announcement, asRecord, asText, NOTHING_ANNOUNCED } from '../import/announcement.ts';
import { type ImportDefect, importDefect } from '../import/import-defects.ts';
import { isKnownPlatform, platformInName } from '../import/platform-name.ts';
import { isPrerelease } from '../import/version-text.ts';
import { matchingAssets } from './choose-asset.ts';
import { releasedAt } from './latest-release.ts';
import type { PublishedRelease } from './published-release.ts';

/** What to read from a release. */
export interface GithubQuestion {
  /** Name of the file for messages. */
  readonly file: string;
  readonly binary: string;
  /** The version that the operator gave; null to use the release's tag. */
  readonly targetVersion: string | null;
  /** Asset names by platform, as the operator chose them. */
  readonly assets: Readonly<Record<string, string>>;
  /** Platforms that are imported; empty: every Linux one. */
  readonly platforms: readonly string[];
}

const MAX_NOTES = 20_000;

/** Reads one release as returned by GitHub's API or by `gh release view --json`. A missing text becomes empty. */
export function publishedRelease(document: unknown): PublishedRelease {
  const release = asRecord(document) ?? {};
  const assets = (Array.isArray(release.assets) ? release.assets : []).map((value) => asRecord(value) ?? {});
  return {
    tag: asText(release.tag_name ?? release.tagName) ?? '',
    draft: (release.draft ?? release.isDraft) === true,
    prerelease: (release.prerelease ?? release.isPrerelease) === true,
    publishedAt: asText(release.published_at ?? release.publishedAt),
    title: asText(release.name),
    notes: asText(release.body)?.slice(0, MAX_NOTES) ?? null,
    pageUrl: asText(release.html_url),
    // An asset in another state is still being uploaded, or its upload failed.
    assets: assets
      .filter(({ state = 'uploaded' }) => state === 'uploaded')
      .map(({ id, name, url, browser_download_url, digest, updated_at, updatedAt }) => ({
        id: typeof id === 'number' ? id : null,
        name: asText(name) ?? '',
        url: asText(browser_download_url) ?? asText(url) ?? '',
        apiUrl: asText(url) ?? '',
        digest: asText(digest),
        updatedAt: asText(updated_at ?? updatedAt),
      })),
  };
}

/** A release as an announcement, with one file per platform: the operator's choice, or the only one that fits. */
export function readGithubRelease(
  document: unknown,
  { file, binary, targetVersion, assets: named, platforms }: GithubQuestion,
): Announcement & { readonly published?: PublishedRelease } {
  const at = (field: string) => ({ file, field });
  const listed = asRecord(document)?.assets;
  if (!Array.isArray(listed)) {
    const what = Array.isArray(document)
      ? 'This is a list of releases: give a single release'
      : 'This is not a release: it has no "assets"';
    return { ...NOTHING_ANNOUNCED, place: at(''), defects: [importDefect('file_malformed', at(''), { what })] };
  }
  const published = publishedRelease(document);
  const fieldOf = (name: string): string =>
    `assets[${listed.findIndex((one) => (asText(asRecord(one)?.name) ?? '') === name)}]`;
  const defects: ImportDefect[] = published.assets
    .filter(({ name, url }) => !name || !url)
    .map(({ name }) => importDefect('file_malformed', at(fieldOf(name)), { what: 'An asset has no name or no URL' }));
  const version = targetVersion ?? (published.tag || null);
  if (listed.length === 0) defects.push(importDefect('binaries_missing', at('assets')));
  if (version === null) defects.push(importDefect('version_missing', at('tag_name'), { name: 'the release' }));
  if (published.draft) defects.push(importDefect('draft', at('draft')));
  const names = published.assets.filter(({ url }) => url).map(({ name }) => name);
  const inNames = names.map(platformInName).map(({ os, arch }) => `${os}/${arch}`);
  const files: AnnouncedFile[] = [];
  const withheld: string[] = [];
  for (const platform of new Set([...Object.keys(named), ...inNames.filter(isKnownPlatform)])) {
    const pattern = named[platform] ?? null;
    const matching = matchingAssets(names, { platform, binary, pattern });
    const asset = published.assets.find(({ name }) => name === matching[0]);
    if (asset !== undefined && matching.length === 1) {
      const [field, text] = [fieldOf(asset.name), asset.digest];
      const checksum = text === null ? null : { ...at(`${field}.digest`), text, says: null };
      files.push({ ...at(field), platform, url: asset.url, checksum });
    } else if (asset !== undefined || pattern !== null) {
      const relevant =
        pattern !== null || (platforms.length > 0 ? platforms.includes(platform) : platform.startsWith('linux/'));
      const params = { platform, file: pattern ?? '', files: matching.join(', ') };
      defects.push(importDefect(asset ? 'asset_ambiguous' : 'asset_unknown', at('assets'), params, relevant));
      withheld.push(platform);
    }
  }
  const prerelease = published.prerelease || (version !== null && isPrerelease(version));
  const identity = { place: at(''), name: published.tag || null, version, prerelease };
  return { ...identity, height: null, releasedAt: releasedAt(published), files, withheld, defects, published };
}
