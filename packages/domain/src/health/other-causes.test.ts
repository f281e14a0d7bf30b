import { expect, test } from 'vitest';
import { excusedUntil } from './other-causes.ts';

test.each([
  ['gets no blocks, like a standby behind them', [7, 7], 100_000],
  ['gets blocks from elsewhere', [7, 9], null],
])('whether the loss of all sentries excuses a node that is no validator and %s', (_, heights, until) => {
  const readings = heights.map((height, index) => ({ height, receivedAt: 90_000 + index * 5_000 }));
  expect(excusedUntil({ now: 100_000, passedAt: 0, readings, areSentriesDown: true }, false)).toBe(until);
});
