import { expect, it } from 'vitest';
import { hourlySlope, settledLives } from './slope.ts';

const line = (from: number, level: number, perSecond: number) =>
  Array.from({ length: 10 }, (_, i) => ({ at: from + 5 * i, value: level + 5 * i * perSecond }));

it('is the growth of one process per hour', () => {
  expect(hourlySlope([line(0, 100, 0.01)])).toBeCloseTo(36);
});

it('does not count a restart as a decrease', () => {
  expect(hourlySlope([line(0, 900, 0.01), line(60, 100, 0.01)])).toBeCloseTo(36);
  expect(hourlySlope([line(0, 100, 0), line(60, 900, 0)])).toBe(0);
});

it('is unknown when no process has two samples', () => {
  expect(hourlySlope([[{ at: 1, value: 5 }], [{ at: 9, value: 7 }]])).toBeNull();
  expect(hourlySlope([])).toBeNull();
});

it('ignores the warm-up, and processes that exit soon after it', () => {
  const short = line(0, 100, 9);
  const long = [...line(0, 100, 9), ...line(60, 500, 0)];
  expect(settledLives([short, long], { warmSeconds: 60, leastSeconds: 45 })).toEqual([line(60, 500, 0)]);
  expect(settledLives([short, long], { warmSeconds: 60, leastSeconds: 46 })).toEqual([]);
});
