import { expect, it } from 'vitest';
import { contradictingVersion, needsNewBinary } from './wrong-release.ts';

it.each([
  ['v1\n', 'v1'],
  ['1.9.3', '1.9.3'],
  ['v2.0.1', 'v2.0.1'],
  ['forkd version v3.0.0-rc1', 'v3.0.0-rc1'],
  ['WARNING: sonic only supports go1.17~1.22\nv1.0.0\n', 'v1.0.0'],
  ['Geth\nVersion: 1.14.0-stable\nGo Version: go1.22.1', '1.14.0-stable'],
])('a binary that prints %j is not v2.0.0', (output, version) => {
  expect(contradictingVersion(output, 'v2.0.0')).toBe(version);
});

it.each([
  ...['', '\n', '2.0.0', 'v2', 'v2.0', 'v2.0.0-rc1', 'v2.0.0-pebbledb', 'v2.0.0+abc'],
  ...['1234567', '3f9a1c07', 'HEAD-3f9a1c07', 'main', '(devel)', 'v0.0.0-20260101-3f9a1c07', 'v1.9.0-12-g3f9a1c07'],
  ...['sdk: v0.50.1\napp: v2.0.0', 'sdk: v0.50.1\ncomet: v0.38.0', 'Error: unknown flag: --version', '12:00:01.5 ok'],
])('%j does not contradict v2.0.0', (output) => {
  expect(contradictingVersion(output, 'v2.0.0')).toBeNull();
});

it('nothing contradicts a release that is named in another way, and a short answer fits any of its patches', () => {
  expect([contradictingVersion('v1', 'lambda'), contradictingVersion('v2', 'v2.3.1')]).toEqual([null, null]);
});

it('only a halt height that comes with other changes can do without a new binary', () => {
  const needs = [needsNewBinary('v2', true), needsNewBinary(null, false), needsNewBinary(null, true)];
  expect(needs).toEqual([true, true, false]);
});
