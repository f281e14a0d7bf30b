import { expect, it } from 'vitest';
import { type Goal, performancePage } from './performance-page.ts';

const GOAL: Goal = { what: 'Swap', bench: 'swap', figures: { swap: 'systemd' } };

function page(figure: object, goal = GOAL): string {
  const saved = { taken_on: '2026-12-01', machine: 'a machine', load_at_start: 0.1, better: 'lower' } as const;
  return performancePage([goal], { swap: [{ name: 'swap', value: 1, unit: 'ms', ...saved, ...figure }] }, '').join(
    '\n',
  );
}

it.each([
  [{ value: 114.61, rounds: 9 }, '110 ms | 9'],
  [{ value: 1.0086, unit: 'ratio' }, '1.0 × | '],
  [{ value: 12213, runs: 5, spread: [959, 19756] }, '12 s | 5 (960 ms to 20 s)'],
  [{ value: 0, unit: '' }, '0 | '],
])('shows %j with two significant digits', (figure, cells) => {
  expect(page(figure)).toContain(`| Swap | systemd | ${cells} | \`swap\` |`);
});

it('requires an explanation for a missed goal, and does not publish it', () => {
  const missed = { value: 3, goal: 2 };
  expect(() => page(missed)).toThrow('swap misses its goal');
  expect(page(missed, { ...GOAL, missed: 'The disk.' })).not.toContain('The disk.');
});

it('rejects a figure that has no saved result', () => {
  expect(() => page({ name: 'other' })).toThrow('swap has no saved result');
});
