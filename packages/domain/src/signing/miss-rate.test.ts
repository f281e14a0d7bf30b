import { expect, test } from 'vitest';
import { compareMisses } from './miss-rate.ts';

test.each([0.01, 0.12])('a third missed in bursts is at no time as good as a usual share of %s', (usual) => {
  const marks = 'SSSSMMMNSSSSSSSMMNSSSSSSMMMMNSSSSSSMMMNSSSSSMMMMNSSSSSSMMMMNSSSSSMMMMNSSSSSMMMM';
  const verdicts = [...marks].map((_, length) => compareMisses(marks.slice(0, length), usual));
  expect(new Set(verdicts.slice(5, 60))).not.toContain('no_worse');
  expect(verdicts.at(-1)).toBe('worse');
});

test('one miss in ten, as before, is no worse within 40 turns', () => {
  expect(compareMisses('SSSSMSSSSS'.repeat(4), 0.1)).toBe('no_worse');
});
