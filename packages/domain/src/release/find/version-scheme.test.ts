import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { forkOfRelease, type KnownFork } from '../../fork/known-fork.ts';
import { checkpointPolicy } from '../../plan/checkpoint-policy.ts';
import { whyNotComparable } from '../../release-watch/fleet-versions.ts';
import { componentReleases, wantedReleases } from '../../release-watch/wanted-releases.ts';
import { compareBaseVersions, compareVersions, findDowngrade, versionStep } from './compare-versions.ts';
import { publishedRelease } from './github-release.ts';
import { latestRelease } from './latest-release.ts';
import { sourceRefusal, sourceRuleOf } from './upgrade-path.ts';
import { publishedVersion, reportedVersion, type VersionScheme, versionKey } from './version-scheme.ts';

const NAMED = { names: { stable2512: '1.21', stable2603: '1.22' } };
const NETWORKS = { networks: ['mocha', 'arabica'] };

it.each([
  ['v1.2.3', 'v1.2.3-hotfix'],
  ['v1.2.3-patch.2', 'v1.2.3-patch10'],
  ['v1.2.3-patch1', 'v1.2.4'],
  ['v1.17.0-unstable', 'v1.17.0'],
  ['v9.0.4-mocha', 'v9.0.6-mocha'],
  ['1.21.1-87971b3e927', 'stable2512-2'],
  ['v1.14.1', 'stable2512'],
  ['v1.22.5', 'stable2703'],
])('%s comes before %s', (older, newer) => {
  expect([compareVersions(older, newer, NAMED), compareVersions(newer, older, NAMED)]).toEqual([-1, 1]);
});

it.each(['v9.0.6', 'v9.0.6-arabica'])('v9.0.6-mocha is another build than %s, with the same rules', (other) => {
  expect([compareVersions('v9.0.6-mocha', other), compareBaseVersions('v9.0.6-mocha', other)]).toEqual([null, 0]);
});

it('names and numbers are spellings of the same releases', async () => {
  const version = fc.tuple(fc.constantFrom(21, 22, 23), fc.nat(20)).map((numbers) => `1.${numbers.join('.')}`);
  const property = fc.property(version, version, (one, other) => {
    const name = publishedVersion(one, NAMED);
    expect(reportedVersion(name, NAMED)).toBe(one);
    expect(versionStep(other, name, NAMED)).toBe(versionStep(other, one));
    const downgrade = findDowngrade({ version: other, releasedAt: null }, { version: name, releasedAt: null }, NAMED);
    expect(downgrade !== null).toBe(versionStep(other, one) === 'downgrade');
  });
  await fc.assert(property, { seed: 1 });
});

it('drops the third number only where the project does', () => {
  const keys = ['v29.1.0', '29.1', 'v30.0.0rc2', 'v24.0.1', 'v0.21.0'].map((one) =>
    versionKey(one, { two_numbers_from: 22 }),
  );
  expect(keys).toEqual(['29.1', '29.1', '30.0rc2', '24.0.1', '0.21.0']);
});

it.each<[string, string, VersionScheme, string]>([
  ['v0.39.3', 'v0.40.0@2026-07-27 v0.39.3@2026-05-05 v1.0.1@2025-02-03', {}, 'v0.40.0'],
  ['v0.38.0', 'v0.40.0 v1.0.1', { retired: ['1.0'] }, 'v0.40.0'],
  ['v1.2.3', 'v1.3.0-fuji v1.2.3-patch1 v1.2.3', {}, 'v1.2.3-patch1'],
  ['v9.0.4', 'v9.0.7-mocha v9.0.6', NETWORKS, 'v9.0.6'],
  ['v9.0.4-mocha', 'v9.0.7-arabica v9.0.6 v9.0.6-mocha', NETWORKS, 'v9.0.6-mocha'],
  ['v1.0.0-pebbledb', 'v1.0.1', {}, 'v1.0.1'],
  ['v2.0.0-jito', 'v2.0.1-jito', {}, 'v2.0.1-jito'],
])('a node at %s, given %s and %j, gets %s and nothing else', (running, tags, scheme, expected) => {
  const releases = tags
    .split(' ')
    .map((one) => one.split('@'))
    .map(([tag_name, published_at]) => publishedRelease({ tag_name, published_at }));
  expect(latestRelease(releases, 'v{version}', scheme, running)?.tag).toBe(expected);
  expect(wantedReleases(componentReleases(releases), [running], false, scheme)).toMatchObject([{ version: expected }]);
});

it('says that nodes on a retired line miss the current releases', () => {
  const fleet = { versions: ['v1.0.1'], platforms: [] };
  expect(whyNotComparable('cometbft', ['v0.40.0'], fleet, { retired: ['1.0'] })).toContain('retired');
});

const PREFIXED = { prefixes: ['mainnet', 'testnet'] };

it.each([
  ['v1.82.3', 'mainnet-v1.83.1'],
  ['mainnet-v1.82.3', 'mainnet-v1.83.1'],
  ['testnet-v1.82.2', 'testnet-v1.84.0'],
])('a node on %s is offered only %s', (running, tag) => {
  const releases = ['testnet-v1.84.0', 'mainnet-v1.83.1'].map((tag_name) => publishedRelease({ tag_name, assets: [] }));
  expect(latestRelease(releases, '{version}', PREFIXED, running)?.tag).toBe(tag);
  expect(wantedReleases(componentReleases(releases, '{version}'), [running], false, PREFIXED)).toMatchObject([
    { version: tag },
  ]);
});

it.each([
  ['v1.21.2', 'stable2512-2', true],
  ['v1.21.2', '>=stable2512-1', true],
  ['stable2512-2', '1.21.x', true],
  ['v1.21.0', '>=stable2512-1', false],
])('a node on %s meets upgrades_from %s: %s', (running, pattern, meets) => {
  const rule = sourceRuleOf({ version: 'stable2603', from: [pattern] }, [], [], NAMED);
  expect(rule !== null && sourceRefusal(running, rule) === null).toBe(meets);
});

it.each([
  ['v1.22.0', 'version'],
  ['stable2603-1', 'later_version'],
  ['stable2512-3', undefined],
])('the evidence that %s contains the fork of stable2603 is %s', (version, evidence) => {
  const fork: KnownFork = {
    id: 'a',
    plan: null,
    height: 100,
    authority: 'operator',
    versions: ['stable2603'],
    checksums: [],
    scheme: NAMED,
  };
  expect(forkOfRelease({ version, checksums: [], running: ['v1.21.2'] }, [fork])?.evidence).toBe(evidence);
});

it.each([
  ['stable2512-3', undefined],
  ['stable2603', 'auto'],
])('the checkpoint mode from v1.21.2 to %s is %s', (to, mode) => {
  const preset = {
    chain_data: { paths: ['db'], downgrade_damages_data: true },
    releases: { versions: NAMED },
  } as const;
  expect(
    checkpointPolicy({ migrationType: 'none', isFork: false, manifest: {}, preset, from: 'v1.21.2', to })?.mode,
  ).toBe(mode);
});
