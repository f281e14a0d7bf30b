import { expect, it } from 'vitest';
import { unfixed, worthRepeating } from './after-fixes.ts';

const run = (scenario, result, checksum = 'old') => ({
  scenario,
  result,
  package: checksum,
  faults: result.startsWith('failed') ? ['no-page'] : [],
});

it('repeats what failed or is no longer expected to, and a fifth of the rest', () => {
  const rest = Array.from({ length: 5 }, (_, n) => [
    run(`good ${n}`, 'passed'),
    run(`known ${n}`, 'failed as expected'),
  ]);
  const results = [
    ...rest.flat(),
    run('bad', 'failed'),
    run('fixed', 'failed as expected'),
    run('lab', 'did not count'),
  ];
  const other = expect.stringMatching(/^(good|known)/);
  expect(worthRepeating(results, [{ where: /known/, faults: ['no-page'] }], '1')).toEqual([
    'bad',
    'fixed',
    other,
    other,
  ]);
});

it('begins with what is not fixed, and then with the failure that was played longest ago', () => {
  const [failed, passed] = [(name) => run(name, 'failed'), (name) => run(name, 'passed', 'new')];
  const results = [...['a', 'b', 'c'].map(failed), ...['b', 'a'].map(passed), failed('d')];
  expect(worthRepeating(results, [], '1')).toEqual(['c', 'd', 'b', 'a']);
});

it.each([
  [run('a', 'passed', 'new'), []],
  [run('a', 'failed as expected', 'new'), []],
  [run('a', 'passed'), ['a']],
  [run('a', 'failed', 'new'), ['a']],
  [run('a', 'did not count', 'new'), ['a']],
  [run('b', 'passed', 'new'), ['a']],
])('clears a failure only by a later run on another package: %j', (later, left) => {
  expect(unfixed([run('a', 'passed', 'oldest'), run('a', 'failed'), later])).toEqual(left);
});
