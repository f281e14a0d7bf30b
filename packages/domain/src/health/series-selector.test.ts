import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { heightOf, matchingSeries, parseSeriesSelector } from './series-selector.ts';

const SERIES = [
  { labels: { status: 'best', chain: 'dot' }, value: 100 },
  { labels: { status: 'finalized', chain: 'dot' }, value: 98 },
  { labels: { status: 'sync_target' }, value: 5000 },
];
const values = (text) => matchingSeries(parseSeriesSelector(text), SERIES).map(({ value }) => value);

test.each([
  ['height', [100, 98, 5000]],
  ['height{}', [100, 98, 5000]],
  ['height{status="best"}', [100]],
  [" height { status = 'best' , chain='dot', } ", [100]],
  ['height{status!="sync_target"}', [100, 98]],
  ['height{chain=""}', [5000]],
  ['height{constructor=""}', [100, 98, 5000]],
  ['height{status="none"}', []],
])('%s selects %j', (text, expected) => {
  expect(values(text)).toEqual(expected);
});

test.each(['', 'a b', 'a{', 'a{b}', 'a{b=c}', 'a{b="c" d="e"}', 'a{b=~"c"}', '{b="c"}', 'max(a)', 'a{b="c"} 1'])(
  '%j is not a selector',
  (text) => {
    expect(parseSeriesSelector(text)).toBeNull();
  },
);

test('any label value survives being written and parsed', async () => {
  const escaped = (value) => value.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
  const text = fc.string({ unit: fc.constantFrom('a', '"', '\\', '\n', 'n', ',', '}', '{', ' ', '=', 'é') });
  await fc.assert(
    fc.property(fc.array(text, { maxLength: 3 }), (all) => {
      const written = `m{${all.map((value, index) => `l${index}="${escaped(value)}"`).join(',')}}`;
      expect(parseSeriesSelector(written).matchers.map(({ value }) => value)).toEqual(all);
    }),
    { seed: 1 },
  );
});

test('series that disagree give no height', () => {
  expect(heightOf(SERIES)).toBeNull();
  expect(heightOf(SERIES.slice(0, 1))).toBe(100);
  expect(heightOf([SERIES[0], SERIES[0]])).toBe(100);
  expect(heightOf([])).toBeNull();
});
