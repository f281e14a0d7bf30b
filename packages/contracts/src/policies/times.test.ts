import { expect, it } from 'vitest';
import { freezeSchema, weeklyWindowSchema } from './policy-specs.ts';

it('stores the times of a freeze in UTC, whatever their offset', () => {
  const freeze = freezeSchema.parse({ from: '2027-01-20T00:00:00+01:00', to: '2027-01-27T00:00:00Z', reason: 'x' });
  expect([freeze.from, freeze.to]).toEqual(['2027-01-19T23:00:00.000Z', '2027-01-27T00:00:00Z']);
  expect(freezeSchema.safeParse({ ...freeze, from: 'soon' }).error?.issues).toMatchObject([{ path: ['from'] }]);
});

it('lets a window end at 24:00, but not start then', () => {
  const window = (from, to) =>
    weeklyWindowSchema.safeParse({ time_zone: 'UTC', weekly: [{ days: ['mon'], from, to }] });
  expect(window('22:00', '24:00').data?.weekly[0]?.to).toBe('00:00');
  expect(window('24:00', '02:00').success).toBe(false);
});
