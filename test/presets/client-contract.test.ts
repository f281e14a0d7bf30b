import { versionIn } from '@hoodcloud/agent/discovery/rules/version';
import { PRESET_NAMES } from '@hoodcloud/contracts/presets/presets';
import { GithubReleases } from '@hoodcloud/contracts/releases/github-releases';
import { latestVersion, versionValues } from '@hoodcloud/contracts/releases/release-location';
import { matchingAssets } from '@hoodcloud/domain/release/find/choose-asset';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { publishedRelease } from '@hoodcloud/domain/release/find/github-release';
import { fillTemplate } from '@hoodcloud/domain/release/find/name-template';
import { componentReleases, wantedReleases } from '@hoodcloud/domain/release-watch/wanted-releases';
import { describe, expect, it } from 'vitest';
import { readPresetFacts } from '../../tools/generate/client-facts.ts';

const ALL = await readPresetFacts();

it('every preset of every folder is built in, under a name of its own', () => {
  expect(ALL.map(({ name }) => name)).toEqual(PRESET_NAMES);
});

describe.each(ALL)('$name', ({ preset: { releases: source, binary = '' }, facts }) => {
  // Projects do not always mark their pre-releases, so the rules must do without the mark.
  const documents = Object.entries(facts.tags).map(([tag_name, published_at]) => ({
    tag_name,
    published_at,
    draft: false,
    prerelease: false,
    assets: [],
  }));
  const github = new GithubReleases({
    baseUrl: 'https://github.invalid',
    fetch: async () => Response.json(documents),
    signal: new AbortController().signal,
  });
  const valuesOf = (version: string) => versionValues({ source, version });
  const { latest, files } = facts;

  if (latest === undefined) {
    it('asks for a version instead of guessing the latest', async () => {
      await expect(latestVersion(github, source)).rejects.toThrow('name the version');
    });
    return;
  }

  it(`takes ${latest} as the latest release`, async () => {
    expect(valuesOf(await latestVersion(github, source)).tag).toBe(latest);
  });

  it('offers the latest release to older nodes, and nothing to those that run it', () => {
    const listed = componentReleases(documents.map(publishedRelease), source.tag);
    const offered = (running: string) =>
      wantedReleases(listed, [running], false, source.versions).map(({ published }) => published.tag);
    expect(offered('v0.0.1')).toContain(latest);
    expect(offered(valuesOf(latest).version)).toEqual([]);
  });

  for (const [banner, tag] of Object.entries(facts.banners)) {
    it(`knows that a node which reports ${banner} runs ${tag}`, () => {
      const reported = versionIn(banner) ?? '';
      expect(valuesOf(reported).tag).toBe(tag);
      expect(compareVersions(reported, valuesOf(tag).version, source.versions)).toBe(0);
    });
  }

  if (files === undefined) return;
  it('finds one download for each platform, with its checksum list and signature', () => {
    const values = { ...valuesOf(latest), commit8: facts.commit8 };
    const wanted = [source, ...(source.files ?? [])].flatMap(({ assets = {} }) => Object.entries(assets));
    expect(wanted).not.toEqual([]);
    for (const [platform, template] of wanted) {
      const found = matchingAssets(files, { platform, binary, pattern: fillTemplate(template, values) });
      expect(found).toHaveLength(1);
      for (const name of [source.checksums ?? [], source.signature?.file ?? []].flat()) {
        expect(files).toContain(fillTemplate(name, { ...values, asset: found[0] }));
      }
    }
  });
});
