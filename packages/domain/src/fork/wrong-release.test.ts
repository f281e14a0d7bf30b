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

it.each([
  'Bitcoin Core daemon version v#\nCopyright (C) 2009-2025',
  'Nimbus beacon node v#-a1b2c3-stateofus\n\neth2 specification v1.5.0\n\nNim Compiler Version 2.2.4',
  "Monero 'Fluorine Fermi' (v#-release)",
  'teku/v#/linux-x86_64/-eclipseadoptium-openjdk64bitservervm-java-21',
  'avalanchego/# [database=v1.4.5, rpcchainvm=39, go=1.23.9]',
  'neard (release #) (build #) (rustc 1.85.0)',
  'Lodestar: a consensus client.\n  * Version: v#/a1b2c3d',
])('the banner %j contradicts only other releases', (banner) => {
  const output = banner.replaceAll('#', '25.9.0');
  for (const same of ['v25.9.0', '25.9', 'v25', '25.09.0', 'v25.9.0-hotfix', '20260105']) {
    expect(contradictingVersion(output, same)).toBeNull();
  }
  expect(contradictingVersion(output, 'v25.9.1')).toContain('25.9.0');
});

it('compares the numbers behind the name of a network', () => {
  const found = ['mainnet-v1.2.3', 'mainnet-v1.2.4'].map((tag) => contradictingVersion('sui-node 1.2.3', tag));
  expect(found).toEqual([null, '1.2.3']);
});
