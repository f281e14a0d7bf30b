import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { judgePace, judgeSync } from './rotation.ts';

const AT_HEAD = {
  applicationHealth: 'ok',
  syncStatus: 'synced',
  height: 100,
  stillForMs: 0,
  chainHeight: 100,
  chainStillForMs: 0,
  blockIntervalMs: 6_000,
};
const HALTED = { stillForMs: 60_000, chainStillForMs: 60_000 };

test.each([
  [{ height: 99 }, '', false],
  [{ height: 98 }, '2 blocks behind', false],
  [{ height: 97 }, '3 blocks behind', true],
  [{ height: 97, blockIntervalMs: 250 }, '', false],
  [{ syncStatus: 'syncing' }, 'syncing', true],
  [{ applicationHealth: 'degraded' }, 'unhealthy', false],
  [{ syncStatus: 'unknown' }, 'not answering', false],
  [{ syncStatus: 'unknown', height: 90 }, '10 blocks behind', true],
  [{ ...HALTED, syncStatus: 'syncing', applicationHealth: 'degraded' }, '', false],
  [{ ...HALTED, height: 90 }, '10 blocks behind', true],
  [{ height: null, stillForMs: null, chainHeight: null }, '', false],
])('a node with %j is kept out for %j, and taken out: %s', (facts, reason, behind) => {
  expect(judgeSync({ ...AT_HEAD, ...facts })).toEqual({ reason, behind });
});

test('a node without a probe gets no verdict', () => {
  expect(judgeSync({ ...AT_HEAD, height: null, syncStatus: 'unknown' })).toBeNull();
});

test('no node at the last block of a halted chain is taken out, whatever it reports', async () => {
  const facts = fc.record({
    applicationHealth: fc.constantFrom('ok', 'degraded', 'unknown'),
    syncStatus: fc.constantFrom('synced', 'syncing', 'stalled', 'unknown'),
    stillForMs: fc.integer({ min: 2_000, max: 200_000 }),
    blockIntervalMs: fc.option(fc.nat(600_000)),
  });
  await fc.assert(
    fc.property(facts, (one) => !judgeSync({ ...AT_HEAD, ...one, chainStillForMs: one.stillForMs }).behind),
    { seed: 1 },
  );
});

test.each([
  [1, 5_000, 'too_early'],
  [2, 12_000, 'following'],
  [40, 12_000, 'syncing'],
  [-40, 12_000, 'syncing'],
  [0, 30_000, 'too_early'],
  [0, 60_000, 'still'],
])('%i blocks in %i ms on a chain of 6 s blocks is %s', (blocks, elapsedMs, pace) => {
  expect(judgePace({ blocks, elapsedMs, blockIntervalMs: 6_000 })).toBe(pace);
});
