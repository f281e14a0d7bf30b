import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareVersions, hasSuffix, isNewerThanSome, isSameMinor } from './compare-versions.ts';

it.each([
  ['v1.9.0', '1.10.0'],
  ['v2.0.0-rc.2', 'v2.0.0-rc10'],
  ['v2.0.0-beta1', 'v2.0.0-rc1'],
  ['2.0.0rc1', 'v2'],
  ['1.14.0-stable-87246f3c', 'v1.14.1'],
  ['protocol/v9.6.1', 'v9.7'],
  ['stable2512', 'stable2512-2'],
])('%s is older than %s', (older, newer) => {
  expect([compareVersions(older, newer), compareVersions(newer, older)]).toEqual([-1, 1]);
});

it.each([
  ['v1.2', '1.2.0'],
  ['v5.3.0-d6ba8c3', 'v5.3.0'],
  ['1.31.0+rc5', '1.31.0'],
])('%s is the same version as %s', (one, other) => {
  expect(compareVersions(one, other)).toBe(0);
});

it.each(['', 'latest', '9f86d081884c', 'stable2512'])('%j cannot be compared with 1.0.0, and is not newer', (text) => {
  expect([compareVersions(text, '1.0.0'), isNewerThanSome(text, ['1.0.0'])]).toEqual([null, false]);
});

it('tells a patch from a new minor version', () => {
  expect([isSameMinor('v1.2.3', '1.2'), isSameMinor('v1.2.3', '1.20.3')]).toEqual([true, false]);
});

it('is a total order of versions', async () => {
  const version = fc
    .tuple(fc.array(fc.nat(11), { minLength: 1, maxLength: 3 }), fc.constantFrom('', '-rc1', '-rc.10', '-beta', '+a'))
    .map(([numbers, suffix]) => `v${numbers.join('.')}${suffix}`);
  const property = fc.property(fc.array(version, { minLength: 3, maxLength: 5 }), (versions) => {
    const sorted = versions.toSorted((a, b) => compareVersions(a, b) ?? Number.NaN);
    return sorted.every((a, at) => sorted.slice(at).every((b) => (compareVersions(a, b) ?? 1) <= 0));
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

it('a suffix is seen after a prefix or an underscore, and a patch number is none', () => {
  const tags = ['mainnet-v1.2.3-hotfix', 'v1.2.3_hotfix', 'mainnet-v1.2.3', 'stable2512-2'];
  expect(tags.map(hasSuffix)).toEqual([true, true, false, false]);
});
