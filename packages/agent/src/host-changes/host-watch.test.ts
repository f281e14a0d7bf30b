import { expect, it } from 'vitest';
import { ComparisonSchedule } from './host-watch.ts';

/** The looks, ten seconds apart, at which the host is compared. */
function comparisons(signs: string, differs = false): number[] {
  const schedule = new ComparisonSchedule(0);
  return [...signs].flatMap((sign, look) => {
    if (!schedule.isDue(sign, look * 10_000)) return [];
    schedule.done(differs, look * 10_000);
    return [look];
  });
}

it('compares an idle host once an hour, and one that differs every five minutes', () => {
  expect(comparisons('a'.repeat(400))).toEqual([0, 360]);
  expect(comparisons('a'.repeat(70), true)).toEqual([0, 30, 60]);
});

it('compares once a change has settled, and not for a short job or a crash loop', () => {
  expect(comparisons('aabbbb')).toEqual([0, 3]);
  expect(comparisons('aabaaa')).toEqual([0]);
  expect(comparisons('abcdef')).toEqual([0]);
});
