import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareMisses, MANY_MISSES, missesOften } from './miss-rate.ts';

test.each([0.01, 0.12])('a third missed in bursts is at no time as good as a usual share of %s', (usual) => {
  const marks = 'SSSSMMMNSSSSSSSMMNSSSSSSMMMMNSSSSSSMMMNSSSSSMMMMNSSSSSSMMMMNSSSSSMMMMNSSSSSMMMM';
  const verdicts = [...marks].map((_, length) => compareMisses(marks.slice(0, length), usual));
  expect(new Set(verdicts.slice(5, 60))).not.toContain('no_worse');
  expect(verdicts.at(-1)).toBe('worse');
});

test('one miss in ten, as before, is no worse within 40 turns', () => {
  expect(compareMisses('SSSSMSSSSS'.repeat(4), 0.1)).toBe('no_worse');
});

test.each(['SSSSSSSMMM', 'SSSSSNMMMM'])(
  'a validator that repeats %s misses often from its fourth outage on',
  (round) => {
    const after = (rounds) => missesOften('S'.repeat(60) + round.repeat(rounds));
    expect([3, 4, 5, 9].map(after)).toEqual([false, true, true, true]);
  },
);

test('one that goes on missing at uneven intervals is not well in between', () => {
  const marks = 'S'.repeat(60) + [7, 6, 6, 6, 8, 7, 5, 9, 8, 6].map((signed) => `${'S'.repeat(signed)}MMM`).join('');
  const verdicts = [...marks].map((_, index) => missesOften(marks.slice(0, index + 1).slice(-100)));
  expect(new Set(verdicts.slice(verdicts.indexOf(true)))).toEqual(new Set([true]));
});

test.each([
  ['a restart, its rollback and a retry', `${'S'.repeat(16)}${'MMMMSSSS'.repeat(3)}`],
  ['a restart and its rollback among single misses', 'SSMSSSMMMMMMSSSMSSSSMSSMMMMMMSSSMSSSSMSS'],
  ['an unlucky stretch of one that misses a block in ten', 'SMMSSSMSSSMMSSSSMSSMMSSSSSMSSSSMMSSSSMSS'],
  ['bursts that ended 15 blocks ago', `${'SSSMMM'.repeat(4)}${'S'.repeat(15)}`],
])('%s is not missing often', (_, marks) => {
  expect(missesOften(marks)).toBe(false);
});

test('the count by which the database skips validators hides none that misses often', async () => {
  const rounds = fc.array(fc.tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 4 })), { maxLength: 8 });
  await fc.assert(
    fc.property(rounds, (lengths) => {
      const marks = lengths.map(([signed, missed]) => 'S'.repeat(signed) + 'M'.repeat(missed)).join('');
      if (marks.replaceAll('S', '').length < MANY_MISSES) expect(missesOften(marks)).toBe(false);
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
