import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { approachAfter } from './closing-in.ts';

const RUNS = { seed: 3, numRuns: 100 };
const between = (min, max) => fc.integer({ min, max });

/** The seconds at which a node counts as closing in, with a heartbeat every five. */
function closingAt(blockMs, behindMsAt, clockSkewMs = 0) {
  const seconds = [];
  let approach = null;
  for (let time = 0; time < 600_000; time += 5_000) {
    const height = Math.floor((1e9 + time - behindMsAt(time)) / blockMs);
    const at = 1e9 + time + clockSkewMs;
    approach = approachAfter(approach, { at, height, blockTimeMs: (height - 1) * blockMs });
    if (at < approach.closingUntil) seconds.push(time / 1000);
  }
  return seconds;
}

test('a node that gains on its chain is closing in until about when it reaches the head', async () => {
  await fc.assert(
    fc.property(between(300, 1_000), between(40, 400), (blockMs, reachedAt) => {
      const seconds = closingAt(blockMs, (time) => Math.max(0, reachedAt * 1000 - time) / 4);
      for (let at = 10; at < reachedAt - 5; at += 5) expect(seconds).toContain(at);
      expect(seconds.at(-1)).toBeLessThan(reachedAt + 20);
    }),
    RUNS,
  );
});

test('one that keeps its distance, falls behind or is stuck never is, whatever its clock says', async () => {
  const loss = fc.constantFrom(0, 0.2, 1);
  await fc.assert(
    fc.property(
      between(300, 6_000),
      between(0, 20_000),
      loss,
      between(-60_000, 60_000),
      (blockMs, behindMs, rate, skewMs) => {
        expect(closingAt(blockMs, (time) => behindMs + rate * time, skewMs)).toEqual([]);
      },
    ),
    RUNS,
  );
});
