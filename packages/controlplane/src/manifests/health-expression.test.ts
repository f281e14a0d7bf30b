import { describe, expect, it } from 'vitest';
import { compileHealthExpression, HealthExpressionError, type MetricValues } from './health-expression.ts';

const metrics: MetricValues = {
  height: [{ labels: { chain_id: 'c' }, value: 120 }],
  syncing: [{ labels: {}, value: 0 }],
  signed: [
    { labels: { validator: 'A' }, value: 119 },
    { labels: { validator: 'B' }, value: 40 },
  ],
};

describe('compileHealthExpression', () => {
  it.each([
    ['metrics.syncing == 0', true],
    ['metrics.height - series.signed[0].value <= 5.0', true],
    ['series.signed.exists(s, s.labels.validator == "B" && s.value < 50)', true],
    ['metrics["syncing"] > 0', false],
    ['has(metrics.peers) && metrics.peers > 0', false],
  ])('evaluates %s', (text, expected) => {
    expect(compileHealthExpression(text).evaluate(metrics)).toBe(expected);
  });

  it.each([
    'metrics.signed > 0',
    'metrics.peers > 0',
    'metrics.syncing == 0 && metrics.peers > 0',
    'metrics.height + 1',
  ])('cannot evaluate %s, which never counts as true', (text) => {
    expect(compileHealthExpression(text).evaluate(metrics)).toBeNull();
  });

  it('names the metrics that the agent must send', () => {
    const text = 'metrics.height > 0 && has(metrics.peers) && series["signed"].exists(s, s.value > 1)';
    expect(compileHealthExpression(text).metricNames).toEqual(['height', 'peers', 'signed']);
  });

  it.each([
    ['metrics.height >', 'not a CEL expression'],
    ['metric.height > 1', 'unknown name "metric"'],
  ])('refuses %s', (text, message) => {
    expect(() => compileHealthExpression(text)).toThrow(HealthExpressionError);
    expect(() => compileHealthExpression(text)).toThrow(message);
  });
});

const DIGITS = '[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]';
const nested = (list: string, depth: number) => `${`${list}.all(x, `.repeat(depth)}metrics.up > 0${')'.repeat(depth)}`;

it.each([
  ['written lists', nested(DIGITS, 7)],
  ['series', nested('series.up', 6)],
  ['joined lists', nested(`(${Array(10).fill(DIGITS).join(' + ')})`, 3)],
  ['mapped lists', nested(`${DIGITS}.map(y, y)`, 6)],
  ['a list in a variable', `[[${Array(200).fill(0)}]].all(list, ${nested('list', 3)})`],
])('refuses deeply nested loops over %s, and states the limit', (_, text) => {
  expect(() => compileHealthExpression(text)).toThrow(/too costly: .* the limit is 100000$/);
});

it('allows loops over series that are three deep', () => {
  expect(compileHealthExpression(nested('series.up', 3)).evaluate({ up: [{ labels: {}, value: 1 }] })).toBe(true);
});

it.each([
  ['a string that doubles', `['text']${'.map(x, x + x)'.repeat(30)}[0].size() > 0`, 'too costly'],
  ['a list that doubles', `[[1]]${'.map(x, x + x)'.repeat(30)}[0].size() > 0`, 'too costly'],
  ['a map that doubles', `[{'a': [1]}]${".map(x, {'a': x.a + x.a})".repeat(30)}.size() > 0`, 'too costly'],
  ['a sum of thousands of terms', `${'1+'.repeat(5000)}1 > 0`, 'nested more than 250 levels'],
  ['a very long text', `${'true||'.repeat(5000)}true`, 'limit of 20000 characters'],
])('refuses %s', (_, text, message) => {
  expect(() => compileHealthExpression(text)).toThrow(message);
});

it('allows a chain of filters and maps over series', () => {
  const text =
    "series.up.filter(s, s.labels.job in ['a', 'b']).map(s, s.value + 1.0).filter(v, v > 1.0).all(v, v < 3.0)";
  expect(compileHealthExpression(text).evaluate({ up: [{ labels: { job: 'a' }, value: 1 }] })).toBe(true);
});
