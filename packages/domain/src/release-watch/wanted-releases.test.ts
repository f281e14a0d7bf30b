import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { whyNotComparable } from './fleet-versions.ts';
import { NOTHING_SEEN, seeAssets } from './seen-assets.ts';
import { componentReleases, wantedReleases } from './wanted-releases.ts';

const published = (tag: string) => ({ tag, draft: false, prerelease: false, assets: [] });
const wanted = (tags: string[], running: string[], template?: string, prereleases = false) =>
  wantedReleases(componentReleases(tags.map(published), template), running, prereleases).map(({ version }) => version);

it('wants what is newer than any node, of its own line of tags', () => {
  const tags = ['v1.0.0', 'v1.1.0', 'v1.2.0', 'v2.0.0-rc1', 'api/v9.0.0', 'vendor/v9', 'op/v3.0.0'];
  expect(wanted(tags, ['1.2.0', '1.0.0'])).toEqual(['v1.2.0', 'v1.1.0']);
  expect(wanted(tags, ['1.2.0'], undefined, true)).toEqual(['v2.0.0-rc1']);
  expect(wanted(tags, ['1.2.0'], 'op/v{version}')).toEqual(['3.0.0']);
});

it("keeps the fleet's own last patch when it is far behind", () => {
  const tags = ['v1.0.1', 'v1.0.2', ...Array.from({ length: 30 }, (_, minor) => `v2.${minor}.0`)];
  expect(wanted(tags, ['1.0.0']).slice(9)).toEqual(['v2.20.0', 'v1.0.2']);
});

it('says so when versions have no order, instead of finding nothing', () => {
  const why = (versions: string[]) => whyNotComparable('demod', ['v2.0.0'], { versions, platforms: [] });
  expect([why(['main-abc']), why([]), why(['1.0.0'])]).toEqual([
    expect.stringContaining('demod main-abc, which cannot be compared'),
    expect.stringContaining('No node reports'),
    null,
  ]);
});

it('marks a release as replaced exactly if a name has had two ids or two digests, whatever came between', async () => {
  const asset = fc.record({
    name: fc.constantFrom('a', 'b'),
    id: fc.constantFrom(1, 1, 1, 2),
    digest: fc.constantFrom(null, 'x', 'x', 'y'),
  });
  const polls = fc.array(fc.uniqueArray(asset, { selector: ({ name }) => name }), { maxLength: 4 });
  const property = fc.property(polls, (all) => {
    const seen = all.flat();
    const differs = seen.some((a) =>
      seen.some((b) => a.name === b.name && (a.id !== b.id || (a.digest && b.digest && a.digest !== b.digest))),
    );
    return all.reduce(seeAssets, NOTHING_SEEN).replaced === differs;
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
