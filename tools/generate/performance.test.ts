import { expect, it } from 'vitest';
import { type Goal, type Goals, performancePage } from './performance-page.ts';

const GOAL: Goal = { what: 'Swap', bench: 'swap', figures: { swap: 'systemd' } };
const EXPLAINED = { goals: [{ ...GOAL, missed: 'The disk.' }] };
const KEY_FIGURE = { what: 'Downtime', bench: 'swap', result: 'down for {swap}' };
const COST = { what: 'Cost', bench: 'swap', figure: 'swap' };

function page(figure: object, file: Partial<Goals> = {}): string {
  const saved = { taken_on: '2026-12-01', machine: 'a machine', load_at_start: 0.1, better: 'lower' } as const;
  const results = { swap: [{ name: 'swap', value: 1, unit: 'ms', ...saved, ...figure }] };
  return performancePage({ key_figures: [], fleet: [], goals: [GOAL], not_measured: '', ...file }, results).join('\n');
}

it.each([
  [{ value: 114.61, rounds: 9 }, '110 ms | 9'],
  [{ value: 1.2086, unit: 'ratio' }, '1.2 × | '],
  [{ value: 12213, runs: 5, spread: [959, 19756] }, '12 s | 5 (960 ms to 20 s)'],
  [{ value: 0, unit: '' }, '0 | '],
])('shows %j with two significant digits', (figure, cells) => {
  expect(page(figure)).toContain(`| Swap | systemd | ${cells} | \`swap\` |`);
});

it.each([
  [{ value: 1.04, unit: '×', goal: 1 }, '1.04 ×'],
  [{ value: 1.2004, unit: '×', goal: 1.2 }, '1.2004 ×'],
  [{ value: 1.24, unit: '×', goal: 1.22 }, '1.24 ×'],
  [{ value: 0.848, unit: '×', goal: 0.85, better: 'higher' }, '0.848 ×'],
  [{ value: 1.0086, unit: 'ratio' }, '1.01 ×'],
  [{ value: 1030, goal: 1000 }, '1.03 s'],
  [{ value: 1, unit: '×', goal: 1 }, '1.0 ×'],
  [{ value: 7, unit: 'of 20' }, '7 of 20'],
])('does not round %j to look like its goal or its baseline', (figure, cell) => {
  expect(page(figure, EXPLAINED)).toContain(`| Swap | systemd | ${cell} |`);
});

it('requires an explanation for a missed goal, and does not publish it', () => {
  const missed = { value: 3, goal: 2 };
  expect(() => page(missed)).toThrow('swap misses its goal');
  expect(page(missed, EXPLAINED)).not.toContain('The disk.');
});

it('leads with the key figures, and rejects one that no goal has', () => {
  expect(page({ value: 150 }, { key_figures: [KEY_FIGURE] }).split('## ')[0]).toContain(
    '| Downtime | down for 150 ms |',
  );
  expect(() => page({}, { key_figures: [{ ...KEY_FIGURE, result: '{sawp}' }] })).toThrow('sawp is in no goal');
});

it.each([
  [{ value: 1045, unit: 'MB' }, { nodes: 10_000 }, '10 GB | 1.0 GB for 10,000 nodes'],
  [{ value: 18, unit: '% of a core' }, { nodes: 10_000 }, '1.8 cores | 18 % of a core for 10,000 nodes'],
  [{ value: 12_000, unit: 'bytes' }, { nodes: 1 }, '1.2 GB | 12,000 bytes per node'],
  [{ value: 10, unit: '1/s' }, {}, '2.8 h | 10 per second'],
])('extrapolates %j to the fleet', (figure, basis, cells) => {
  expect(page(figure, { fleet: [{ ...COST, ...basis }] })).toContain(`| Cost | ${cells} |`);
});

it('says so wherever a figure has no saved result', () => {
  const text = page({ name: 'other' }, { key_figures: [KEY_FIGURE], fleet: [COST] });
  for (const row of ['Downtime', 'Cost', 'Swap | systemd']) expect(text).toContain(`| ${row} | not measured yet |`);
});
