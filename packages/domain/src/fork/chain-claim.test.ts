import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type ArmedRollout, type ChainPace, type Claimant, decideClaim, mustGiveBack } from './chain-claim.ts';

const PATCH: Claimant = {
  binary: 'gaiad',
  version: 'v18.1.1',
  checksums: ['patch'],
  manifestHash: 'patch',
  height: null,
  fork: null,
  setsHaltHeight: false,
  healthWaitMs: 300_000,
  nodeIds: ['a'],
};
const FORK = { height: 100_000, fork: { plan: 'v19', height: 100_000 } };
const ARMED: ArmedRollout = {
  ...PATCH,
  ...FORK,
  id: 'r1',
  version: 'v19.0.0',
  checksums: ['fork'],
  manifestHash: 'fork',
};
const ahead = (blocks: number, blockIntervalMs: number | null = 6_000): ChainPace => ({
  bestHeight: FORK.height - blocks,
  blockIntervalMs,
});

it.each<[string, Partial<Claimant>, string]>([
  ['an older version', {}, 'patch'],
  ['another component', { binary: 'feeder', version: 'v20.0.0' }, 'patch'],
  ["the fork's file under another name", { checksums: ['fork'] }, 'refused'],
  ["a release candidate of the fork's version", { version: 'v19.0.0-rc2' }, 'refused'],
  ['another release for the fork', { ...FORK, fork: { plan: 'V19', height: 100_000 } }, 'replace'],
  ['another plan', { ...FORK, fork: { plan: 'v20', height: 100_000 } }, 'refused'],
  ['a height without a fork', { height: 100_000 }, 'refused'],
  ['the armed release', ARMED, 'refused'],
  ['the armed release for one more node', { ...ARMED, nodeIds: ['a', 'b'] }, 'replace'],
])('a rollout of %s', (_, fields, kind) => {
  expect(decideClaim({ ...PATCH, ...fields }, [ARMED], ahead(50_000)).kind).toBe(kind);
});

it('refuses a replacement that would leave the halt height set', () => {
  const claim = decideClaim({ ...PATCH, ...FORK }, [{ ...ARMED, setsHaltHeight: true }], ahead(50_000));
  expect(claim).toMatchObject({ kind: 'refused', why: expect.stringContaining('halt_config') });
});

it.each([
  [ahead(161), 'patch'],
  [ahead(160), 'refused'],
  [ahead(30, 600_000), 'refused'],
  [ahead(1_000, null), 'refused'],
  [ahead(5_000, null), 'patch'],
  [{ bestHeight: null, blockIntervalMs: null }, 'refused'],
])('a patch at %j', (chain, kind) => {
  expect(decideClaim(PATCH, [ARMED], chain).kind).toBe(kind);
});

it('never accepts a patch that has to give the chain back at once, and none keeps it until the height', async () => {
  const interval = fc.option(fc.integer({ min: 100, max: 600_000 }));
  const property = fc.property(
    fc.integer({ min: -50, max: 3_000 }),
    interval,
    fc.nat(900_000),
    (blocks, ms, healthWaitMs) => {
      const isDue = mustGiveBack(FORK.height, healthWaitMs, ahead(blocks, ms));
      if (blocks <= 1) expect(isDue).toBe(true);
      if (isDue) expect(decideClaim({ ...PATCH, healthWaitMs }, [ARMED], ahead(blocks, ms)).kind).toBe('refused');
    },
  );
  await fc.assert(property, { seed: 1 });
});

it("takes no spelling of the fork's version for a patch", () => {
  const patch = { ...PATCH, version: 'mainnet-v19.0.1', scheme: { prefixes: ['mainnet'] } };
  expect(decideClaim(patch, [ARMED], ahead(90_000)).kind).toBe('refused');
});
