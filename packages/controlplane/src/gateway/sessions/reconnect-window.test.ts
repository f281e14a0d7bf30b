import { expect, it } from 'vitest';
import { reconnectWindowMs, returnTimeMs } from './fleet-size.ts';

it('gives ten thousand agents a minute, and a few agents a second', () => {
  expect(reconnectWindowMs(10_000)).toBe(60_000);
  expect(reconnectWindowMs(4)).toBe(1_000);
  expect(reconnectWindowMs(0)).toBe(1_000);
});

it('gives a larger fleet a minute too, but excuses its silence for as long as one gateway would need', () => {
  expect([30_000, 5_000_000].map(reconnectWindowMs)).toEqual([60_000, 60_000]);
  expect([30_000, 5_000_000].map(returnTimeMs)).toEqual([180_000, 600_000]);
});

it('never shrinks while the fleet grows', () => {
  const windows = [1, 10, 100, 1_000, 10_000, 100_000].map(reconnectWindowMs);
  expect(windows).toEqual(windows.toSorted((a, b) => a - b));
});
