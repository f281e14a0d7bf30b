import { keyText, parseKey } from '@hoodcloud/domain/config/config-key';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { configEditsSchema, wireConfigEdit } from './config-edit.ts';
import { containerChangeSchema, wireArgsChange } from './container-change.ts';
import { parseYamlFile } from './yaml-file.ts';

const edits = (text: string) => parseYamlFile('m.yaml', text, configEditsSchema);
const args = (text: string) => parseYamlFile('m.yaml', `args: ${text}`, containerChangeSchema).args;

it('turns dotted keys and nested maps into single keys, and takes the format from the name', () => {
  const text = '- { path: /a/APP.TOML, set: { p2p.pex: false, rpc: { "a.b": [{ c: 1 }], d: {} } }, remove: [old] }';
  expect(edits(text).map(wireConfigEdit)).toEqual([
    {
      path: '/a/APP.TOML',
      format: 'toml',
      keys: [
        { key: 'p2p.pex', valueJson: 'false' },
        { key: 'rpc."a.b"', valueJson: '[{"c":1}]' },
        { key: 'rpc.d', valueJson: '{}' },
        { key: 'old', valueJson: '' },
      ],
    },
  ]);
});

it.each([
  ['- { path: /a.conf, set: { a: 1 } }', '"0.format": is missing, and the name /a.conf does not show it'],
  ['- { path: /a.toml }', 'must name a key'],
  ['- { path: /a.toml, set: { a..b: 1 } }', 'm.yaml:1:33: "0.set.a..b": must be a key'],
  ['- { path: /a.toml, set: { a.b: 1 }, remove: [a] }', 'a overlaps with a.b'],
  ['- { path: /a.toml, remove: ["a[0]"] }', 'set the whole list instead'],
  ['- { path: /a.toml, set: { fee: 12345678901234567890 } }', 'fee has a number that would lose digits'],
  ['[{ path: /a.toml, remove: [a] }, { path: /a.toml, remove: [b] }]', '"1.path": is listed twice'],
])('refuses %s', (text, message) => {
  expect(() => edits(text)).toThrow(message);
});

it('reads every key back as it is written', async () => {
  const name = fc.stringMatching(/^[a-z0-9 .[\]ü-]{1,5}$/);
  const property = fc.property(name, fc.array(fc.oneof(name, fc.nat(9))), (first, rest) => {
    expect(parseKey(keyText([first, ...rest]))).toEqual([first, ...rest]);
  });
  await fc.assert(property, { seed: 20 });
});

it('gives every flag of a container a value, except for true', () => {
  expect(wireArgsChange(args('{ set: { --a: 1, --b: true, -c: false } }')).set).toEqual([
    { name: '--a', value: '1' },
    { name: '--b' },
    { name: '-c', value: 'false' },
  ]);
});

it.each([
  ['{ set: { cache: 1 } }', 'must be a flag'],
  ['{ remove: [--cache=1] }', 'must be a flag without its value'],
  ['{ set: { --a: 1 }, remove: [--a] }', 'is also listed in "remove"'],
  ['{ replace: [a], remove: [--a] }', 'cannot be combined'],
  ['{}', 'must have "set", "remove" or "replace"'],
])('refuses the arguments %s', (text, message) => {
  expect(() => args(text)).toThrow(message);
});

it.each(['1.10', '0027', '1e3', '0x1f', '0x1234567890abcdef1234', '12345678901234567891'])(
  'gives a container %s as it is typed',
  (value) => {
    expect(wireArgsChange(args(`{ set: { --a: ${value} } }`)).set).toEqual([{ name: '--a', value }]);
  },
);
