import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { backoffMs } from './backoff.ts';

it('doubles up to the cap', () => {
  const delays = [0, 1, 2, 3, 4, 5000].map((doublings) => backoffMs({ firstMs: 500, capMs: 3000 }, doublings));
  expect(delays).toEqual([500, 1000, 2000, 3000, 3000, 3000]);
});

it('randomizes the given share of a delay', () => {
  const delay = (jitter: number, random: number) => backoffMs({ firstMs: 1000, capMs: 8000, jitter }, 1, random);
  expect([delay(0, 0), delay(0.5, 0), delay(0.5, 0.5), delay(1, 0), delay(1, 0.5)]).toEqual([
    2000, 1000, 1500, 0, 1000,
  ]);
});

it('never shrinks from one try to the next, and stays between zero and the cap', async () => {
  const share = fc.double({ min: 0, max: 1, noNaN: true });
  const backoff = fc.record({ firstMs: fc.nat(10_000), capMs: fc.nat(600_000), jitter: share });
  await fc.assert(
    fc.property(backoff, fc.nat(2000), share, (policy, doublings, random) => {
      const [delay, next] = [backoffMs(policy, doublings, random), backoffMs(policy, doublings + 1, random)];
      return delay >= 0 && delay <= next && next <= policy.capMs + 1e-6;
    }),
    { seed: 1 },
  );
});
