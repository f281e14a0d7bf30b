import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { forkOfRelease, isBeforeFork, type KnownFork, waitsForFork } from './known-fork.ts';

const SUM = `sha256:${'a'.repeat(64)}`;
const fork = (fields: Partial<KnownFork> = {}): KnownFork => ({
  ...{ id: 'f', plan: 'Lambda', height: 500, authority: 'governance', versions: ['v2.0.0'], checksums: [SUM] },
  ...fields,
});
const UNNAMED = { versions: [], checksums: [] };

describe('the fork of a release', () => {
  it.each([
    ['its checksum under another version', {}, 'v1.0.1', [SUM.slice(7).toUpperCase()], 'v1.0.0', 'checksum'],
    ['its version, however it is spelled', {}, '2.0', [], 'v1.0.0', 'version'],
    ['its version, on a node whose own is unknown', {}, 'v2.0.0', [], null, 'version'],
    ["its plan's name", { ...UNNAMED, plan: 'v19' }, 'v19.0.0', [], 'v18.1.0', 'version'],
    ['a fix of it', {}, 'v2.0.1', [], 'v1.0.0', 'later_version'],
    ['a candidate for it', {}, 'v2.0.0-rc1', [], 'v1.0.0', 'later_version'],
    ['a big step while its release is unknown', UNNAMED, 'v2.0.0', [], 'v1.0.0', 'unnamed'],
    ['a big step before a plan that counts upgrades', { ...UNNAMED, plan: 'v5' }, 'v0.5.0', [], 'v0.4.1', 'unnamed'],
    ['a patch while its release is unknown', UNNAMED, 'v1.0.1', [], 'v1.0.0', undefined],
    ['a minor release before a plan with a version', { ...UNNAMED, plan: 'v20' }, 'v19.1.0', [], 'v19.0.0', undefined],
    ['a patch of the running version', {}, 'v1.0.1', [], 'v1.0.0', undefined],
    ['a patch for nodes that run its release', {}, 'v2.0.1', [], 'v2.0.0', undefined],
  ] as const)('%s', (_, fields, version, checksums, running, evidence) => {
    expect(forkOfRelease({ version, checksums, running: [running] }, [fork(fields)])?.evidence).toBe(evidence);
  });

  it("is the chain's plan rather than a manifest with an earlier height", () => {
    const mistyped = fork({ id: 'own', plan: null, height: 50, authority: 'operator' });
    const release = { version: 'v2.0.0', checksums: [SUM], running: ['v1.0.0'] };
    expect(forkOfRelease(release, [mistyped, fork({ checksums: [] })])?.fork.id).toBe('f');
  });

  it('is found exactly when the step from the running version includes its version', async () => {
    const numbers = fc.tuple(fc.nat(3), fc.nat(3), fc.nat(3));
    const order = (version: number[]) => Number(version.join(''));
    const text = (version: number[]) => `v${version.join('.')}`;
    await fc.assert(
      fc.property(numbers, numbers, numbers, (running, [major, minor], target) => {
        const named = [major, minor, 0];
        const release = { version: text(target), checksums: [], running: [text(running)] };
        const crosses = order(running) < order(named) && order(named) <= order(target);
        expect(forkOfRelease(release, [fork({ versions: [text(named)] })]) !== null).toBe(crosses);
      }),
      { seed: 34, numRuns: 1000 },
    );
  });
});

it.each([
  [{ height: null, plan: null }, false],
  [{ height: 498, plan: null }, false],
  [{ height: 499, plan: null }, true],
  [{ height: 50, plan: 'lambda' }, true],
  [{ height: 50, plan: 'other' }, false],
])('a rollout with %o waits for the fork: %s', (timing, waits) => {
  expect(waitsForFork(timing, fork())).toBe(waits);
});

it.each([
  ['a node that lags behind a chain that has crossed', { height: 35 }, 600, true],
  ['the same node after a crash', { height: 35, down: true }, 600, true],
  ['a node that went down just before a chain that has arrived', { height: 495, down: true }, 499, false],
  ['a node at its last block', { height: 499 }, 499, false],
  ['a node without a height on a chain without one', {}, null, true],
  ['the same node once it has halted', { down: true, notice: { plan: 'Lambda', height: 500 } }, null, false],
])('%s', (_, fields, chainHeight, isBefore) => {
  const position = { height: null, heightGrewAt: null, down: false, notice: null, swappedBefore: false, ...fields };
  expect(isBeforeFork(fork(), position, chainHeight)).toBe(isBefore);
});
