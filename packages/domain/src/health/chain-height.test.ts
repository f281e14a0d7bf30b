import { describe, expect, test } from 'vitest';
import { aChain } from '../testing/snapshot-builder.ts';
import { advanceChainHeight, isHalted, isStalled } from './chain-height.ts';

test("a chain's height grows only by a greater one, and never earlier than before", () => {
  const before = advanceChainHeight({ bestHeight: null, grewAt: null }, 5, 4_000);
  expect(before).toEqual({ bestHeight: 5, grewAt: 4_000 });
  expect([advanceChainHeight(before, 5, 9_000), advanceChainHeight(before, 1, 9_000)]).toEqual([before, before]);
  expect(advanceChainHeight(before, 6, 9_000)).toEqual({ bestHeight: 6, grewAt: 9_000 });
  expect(advanceChainHeight(before, 6, 3_000)).toEqual({ bestHeight: 6, grewAt: 4_000 });
});

describe('a halt', () => {
  const chain = aChain({ bestHeight: 5, heightGrewAt: 1_000, maxBlockIntervalMs: 500 });

  test('is a height unchanged for longer than max_block_interval, and is reported', () => {
    expect(isHalted(chain, 1_500)).toBe(false);
    expect(isHalted(chain, 1_501)).toBe(true);
  });

  test.each([{ bestHeight: null }, { heightGrewAt: null }, { maxBlockIntervalMs: null }])('is not %j', (unknown) => {
    expect(isHalted({ ...chain, ...unknown }, 99_999)).toBe(false);
  });
});

describe('a stalled node', () => {
  const chain = aChain({ bestHeight: 50, heightGrewAt: 10_000, maxBlockIntervalMs: 5_000 });
  const now = 11_000;

  test('stays at one height while its chain grows', () => {
    expect(isStalled({ height: 40, grewAt: 1_000 }, chain, now, 5_000)).toBe(true);
  });

  test('is not one that is behind but growing', () => {
    expect(isStalled({ height: 4, grewAt: 9_000 }, chain, now, 5_000)).toBe(false);
  });

  test('is not one on a halted chain', () => {
    expect(isStalled({ height: 40, grewAt: 1_000 }, chain, now + 60_000, 5_000)).toBe(false);
  });

  test('is not one whose height, or whose chain height, is unknown', () => {
    expect(isStalled({ height: null, grewAt: null }, chain, now, 5_000)).toBe(false);
    expect(isStalled({ height: 40, grewAt: 1_000 }, aChain(), now, 5_000)).toBe(false);
  });
});
