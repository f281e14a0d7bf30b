import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ArgsChange } from '../../contract/service-definition.ts';
import type { ContainerInspect } from '../api/container-inspect.ts';
import { changedArgs, containerArgs } from './container-args.ts';

const change = (set: Record<string, string | null>, ...remove: string[]): ArgsChange => ({
  set: Object.entries(set).map(([name, value]) => ({ name, value })),
  remove,
});

it.each<[string, ArgsChange, string]>([
  ['run --cache 1 --cache.gc=2', change({ '--cache': '4' }), 'run --cache 4 --cache.gc=2'],
  ['--cache=1 run', change({ '--cache': '4', '--new': null }), '--cache=4 run --new'],
  ['--peer a --x --peer=b', change({ '--peer': 'c' }), '--peer c --x'],
  ['--old 1 --keep --gone --level -1 --old=2 run', change({}, '--old', '--gone', '--level', '--absent'), '--keep run'],
  ['--a=false -- --b', change({ '--a': null, '--b': '1' }), '--a --b=1 -- --b'],
  ['--a', { replace: ['run', '--b'] }, 'run --b'],
])('changes "%s" by %j', (before, wanted, after) => {
  expect(changedArgs(before.split(' '), wanted).join(' ')).toBe(after);
});

it('keeps the other flags in order, and changes nothing the second time', async () => {
  const name = fc.constantFrom('--a', '--ab', '--c', '-d');
  const flag = fc
    .tuple(name, fc.constantFrom([], ['=1'], [' x']))
    .map(([one, value]) => ({ name: one, words: (one + value.join('')).split(' ') }));
  const property = fc.property(
    fc.array(flag),
    name,
    fc.constantFrom('2', '-x', null, undefined),
    (flags, named, value) => {
      const wanted = value === undefined ? change({}, named) : change({ [named]: value });
      const once = changedArgs(
        flags.flatMap(({ words }) => words),
        wanted,
      );
      expect(changedArgs(once, wanted)).toEqual(once);
      expect(changedArgs(once, change({}, named))).toEqual(
        flags.flatMap((one) => (one.name === named ? [] : one.words)),
      );
    },
  );
  await fc.assert(property, { seed: 20 });
});

it.each([
  [{ Entrypoint: ['noded', '--cache=1'], Cmd: [] }, '--cache is part of its entrypoint'],
  [{ Entrypoint: ['sh', '-c'], Cmd: ['noded --cache=1'] }, 'its command is a shell script'],
])('refuses to change a flag of %j', (Config, message) => {
  const container = { Name: '/node', Config } as unknown as ContainerInspect;
  expect(() => containerArgs(container, change({ '--cache': '4' }))).toThrow(message);
});
