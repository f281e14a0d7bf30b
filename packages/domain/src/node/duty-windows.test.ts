import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { blockingDuty } from './node-duty.ts';

it('finds the earliest time at which no duty is within the margin', async () => {
  const window = fc
    .tuple(fc.nat(100), fc.integer({ min: 1, max: 15 }))
    .map(([from, length]) => ({ from, until: from + length, what: 'a duty' }));
  await fc.assert(
    fc.property(fc.array(window, { maxLength: 8 }), fc.nat(60), fc.nat(20), (windows, now, margin) => {
      let free = now;
      while (windows.some(({ from, until }) => from <= free + margin && until > free)) free += 1;
      expect(blockingDuty(windows, now, margin)?.freeAt ?? null).toBe(free === now ? null : free);
    }),
    { seed: 1 },
  );
});
