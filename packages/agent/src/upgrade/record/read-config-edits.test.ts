import { create } from '@bufbuild/protobuf';
import { configEditsSchema, wireConfigEdit } from '@hoodcloud/contracts/files/config-edit';
import { parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { Operation, type UpgradePayload, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { requiredCapabilities } from '@hoodcloud/contracts/wire/required-capabilities';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { revertedContent } from '../../config-edits/change-journal.ts';
import { ConfigDocument } from '../../config-edits/formats/config-document.ts';
import { readConfigEdits } from './read-config-edits.ts';

const ADDRESS = '0x000000000000000000000000000000000000dEaD';

/** The edits pass through JSON, as they do in a stored rollout. */
function payloadOf(file: string, set: string): UpgradePayload {
  const text = `- { path: /etc/${file}, ${file.endsWith('.conf') ? 'format: ini,' : ''} set: { ${set} } }`;
  const stored = JSON.stringify(parseYamlFile('m.yaml', text, configEditsSchema).map(wireConfigEdit));
  return create(UpgradePayloadSchema, { operation: Operation.UPGRADE, configEdits: JSON.parse(stored) });
}

async function edited(file: string, before: string, set: string): Promise<string> {
  const [{ path, edit }] = readConfigEdits(payloadOf(file, set));
  return (await ConfigDocument.parse(path, edit.format, Buffer.from(before))).edit(edit.keys).text;
}

it.each([
  ['a.env', 'a=1.9', '1.10', 'a=1.10'],
  ['a.env', 'a=False', 'True', 'a=True'],
  ['a.toml', 'a = "0x01"', ADDRESS, `a = "${ADDRESS}"`],
  ['a.toml', 'a = "1.9"', '1.10', 'a = "1.10"'],
  ['a.toml', 'a = "1.10"', '1.11', 'a = "1.11"'],
  ['a.toml', 'a = ["1.9"]', '[1.10, 0x1f]', 'a = ["1.10", "0x1f"]'],
  ['a.toml', 'a = 1e+00', '2', 'a = 2.0'],
  ['a.toml', 'a = 1', '1e6', 'a = 1000000'],
  ['a.toml', 'a = 2026-01-01', '2027-01-01', 'a = 2027-01-01'],
  ['a.toml', '', '[2.0, .5, { b: 0x1f, c: True }]', 'a = [2.0, 0.5, { b = 0x1f, c = true }]\n'],
  ['a.yaml', 'a: 0x70000910', '0x00000911', 'a: 0x00000911'],
  ['a.yaml', `a: 0x${'1'.repeat(40)}`, ADDRESS, `a: ${ADDRESS}`],
  ['a.json', '{"a": 1}', '0x1f', '{"a": 31}'],
  ['a.json', '{}', ADDRESS, `{"a": "${ADDRESS}"}`],
  ['litecoin.conf', 'a=true', 'true', 'a=1'],
  ['node.conf', 'server=1', 'true', 'server=1\na=1'],
  ['node.conf', 'b=false', 'true', 'b=false\na=true'],
  ['a.ini', 'a=yes', 'false', 'a=no'],
])('%s with %j takes %s', async (file, before, value, after) => {
  expect(await edited(file, before, `a: ${value}`)).toBe(after);
  expect(await edited(file, after, `a: ${value}`)).toBe(after);
});

it.each([
  ['a.toml', 'a = 1', '0027', 'TOML has no such number'],
  ['a.json', '{}', '0x1f', 'JSON has no such number'],
  ['bitcoin.conf', 'a=0', 'yes', 'reads that word as off'],
  ['bitcoin.conf', 'a=0', 'b#c', 'start of a comment'],
])('%s with %j refuses %s', async (file, before, value, message) => {
  await expect(edited(file, before, `a: ${value}`)).rejects.toThrow(message);
});

it('writes every spelling of a number as it is typed where it replaces text', async () => {
  const spelling = fc.stringMatching(/^([+-]?\d{1,4}(\.\d{0,3})?(e-?\d)?|0x[0-9a-fA-F]{1,12}|0o[0-7]{1,4})$/);
  const files = { 'a.env': 'a=z', 'a.ini': 'a=z', 'a.toml': 'a = "z"', 'a.yaml': 'a: z', 'a.json': '{"a": "z"}' };
  const property = fc.property(spelling, fc.constantFrom(...Object.entries(files)), async (value, [file, before]) => {
    const after = await edited(file, before, `a: ${value}`);
    expect(after.replaceAll('"', '')).toBe(before.replace('z', value).replaceAll('"', ''));
  });
  await fc.assert(property, { seed: 3, numRuns: 200 });
});

it('reverts a key to its own spelling in a file that has changed since', async () => {
  const [before, after] = [Buffer.from('txindex=true\n'), Buffer.from('txindex=1\n')];
  const change = { path: '/etc/bitcoin.conf', before, after, edited: { format: 'ini', keys: [['txindex']] } } as const;
  expect(String(await revertedContent(change, Buffer.from('txindex=1\na=1\n')))).toBe('txindex=true\na=1\n');
});

it.each([
  ['a.env', 'a: 1.10', true],
  ['a.env', 'a: ""', true],
  ['litecoin.conf', 'txindex: true', true],
  ['lnd.conf', 'tor.active: false', true],
  ['a.yaml', '0xa9.b: 1', true],
  ['a.yaml', '"[0].b": 1', true],
  ['a.env', 'a: "1.10"', false],
  ['litecoin.conf', 'txindex: 1', false],
  ['a.toml', `a: 1.5, b: True, c: ${ADDRESS}`, false],
])('an edit of %s with %s needs a current agent: %s', (file, set, isNeeded) => {
  expect(requiredCapabilities(payloadOf(file, set)).includes('typed_values')).toBe(isNeeded);
});

it('takes a path below the data directory, for agents that resolve it', () => {
  const parse = (path: string) => parseYamlFile('m.yaml', `- { path: "${path}", set: { a: 1 } }`, configEditsSchema);
  const configEdits = parse('config/config.toml').map(wireConfigEdit);
  const payload = create(UpgradePayloadSchema, { operation: Operation.UPGRADE, configEdits });
  expect(requiredCapabilities(payload)).toContain('relative_configs');
  expect(requiredCapabilities(payloadOf('a.toml', 'a: 1'))).not.toContain('relative_configs');
  for (const path of ['../a.toml', 'a/../../b.toml', './a.toml', 'a//b.toml', '~/a.toml', '$HOME/a.toml'])
    expect(() => parse(path), path).toThrow('below the data directory');
});
