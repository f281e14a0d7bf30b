import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { bestMoment, type Duty } from './stop-moment.ts';

const duties = fc.array(
  fc.tuple(fc.nat(80), fc.integer({ min: 1, max: 8 })).map(([from, length]) => ({ from, until: from + length })),
  { maxLength: 12 },
);

it('finds the earliest moment in the range with the most time until a proposal, and then until an attestation', async () => {
  await fc.assert(
    fc.property(duties, duties, fc.nat(30), fc.nat(40), fc.nat(20), (proposals, attestations, now, wait, restart) => {
      const free = (list: Duty[], moment: number): number => {
        let time = 0;
        while (time < restart && !list.some(({ from, until }) => from <= moment + time && moment + time < until))
          time++;
        return time;
      };
      const moments = Array.from({ length: wait + 1 }, (_, index) => now + index);
      const values = moments.map((moment) => 100 * free(proposals, moment) + free(attestations, moment));
      const best = moments[values.indexOf(Math.max(...values))];
      expect(bestMoment([proposals, attestations], { now, latest: now + wait, restart })).toBe(best);
    }),
    { seed: 1, numRuns: 500 },
  );
});
