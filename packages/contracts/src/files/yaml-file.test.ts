import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { parseYamlDocuments, parseYamlFile, parseYamlInput } from './yaml-file.ts';

const schema = z.strictObject({
  version: z.string().optional(),
  env: z.record(z.string(), z.string()).optional(),
  base: z.record(z.string(), z.string()).optional(),
  command: z.array(z.string()).optional(),
  ids: z.array(z.string()).optional(),
  limit: z.union([z.number(), z.string()]).optional(),
  wait_seconds: z.number().int().default(60),
  wait_ms: z.number().optional(),
  strict: z.boolean().optional(),
  hosts: z.union([z.string(), z.array(z.string())]).optional(),
  any: z.unknown().optional(),
});
const read = (content) => parseYamlFile('f.yaml', content, schema);
const SEEDED = { seed: 7, numRuns: 200 };

describe('a scalar where text is expected', () => {
  it('keeps what was typed', () => {
    const text =
      'version: 1.10\nenv:\n  TO: 0x1111111111111111111111111111111111111abc\n  UMASK: 0027\n  ON: True\n  EXTRA:\n  010: 1e3\ncommand: [node, 26656]\n';
    expect(read(text)).toMatchObject({
      version: '1.10',
      env: { TO: '0x1111111111111111111111111111111111111abc', UMASK: '0027', ON: 'True', EXTRA: '', '010': '1e3' },
      command: ['node', '26656'],
    });
  });

  it('keeps any word of digits, letters, signs and points', async () => {
    const word = fc.stringMatching(/^[+.]?[0-9a-fox._]{1,24}$/);
    await fc.assert(
      fc.property(word, (typed) => read(`version: ${typed}`).version === typed),
      SEEDED,
    );
  });

  it('stays a number where a number is allowed too', () => {
    expect(read('limit: 3').limit).toBe(3);
  });

  it.each(['version: null', 'version: ~', 'ids:'])('is not made up from %j', (text) => {
    expect(() => read(text)).toThrow(/^f\.yaml:1:\d+: "\w+": .*received null/);
  });
});

it('reads durations in the unit of their field', () => {
  expect(read('wait_seconds: 2m\nwait_ms: 1.5s')).toMatchObject({ wait_seconds: 120, wait_ms: 1500 });
  expect(read('wait_seconds: 1h30m').wait_seconds).toBe(5400);
  expect(() => read('wait_seconds: soon')).toThrow('f.yaml:1:15: "wait_seconds"');
  expect(() => read('wait_seconds: 1500ms')).toThrow('f.yaml:1:15: "wait_seconds"');
});

it('reads quoted numbers and booleans where nothing else fits, and keeps text where a list fits too', () => {
  expect(read('wait_seconds: "30"\nstrict: "false"\nlimit: "3"\nhosts: 1.10')).toEqual({
    wait_seconds: 30,
    strict: false,
    limit: '3',
    hosts: '1.10',
  });
  expect(read('strict: yes\nversion: no')).toMatchObject({ strict: true, version: 'no' });
});

it('expands aliases and merge keys; own fields win, then the earlier map', () => {
  const text = 'base: &base { A: 1.0, B: 1 }\nenv:\n  B: 2\n  <<: [*base, { A: 3, C: 4 }]\n';
  expect(read(text).env).toEqual({ A: '1.0', B: '2', C: '4' });
});

it('reads any JSON value as the library does', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 4 }), (any) => {
      const text = stringify({ any });
      fc.pre(!text.includes('<<'));
      expect(read(text).any).toEqual(parse(text).any);
    }),
    SEEDED,
  );
});

it.each([
  ['a byte order mark and CRLF', Buffer.from('\uFEFFversion: Köln\r\n')],
  ['UTF-16', Buffer.from('\uFEFFversion: Köln\r\n', 'utf16le')],
  ['big-endian UTF-16', Buffer.from('\uFEFFversion: Köln\n', 'utf16le').swap16()],
  ['a Latin-1 comment', Buffer.concat([Buffer.from('# München\n', 'latin1'), Buffer.from('version: Köln')])],
  ['lines that end with CR alone', '# note\rversion: Köln\r'],
  ['separators around it', '---\nversion: Köln\n---\n'],
])('reads a file with %s', (_, content) => {
  expect(read(content).version).toBe('Köln');
});

it('skips empty documents among several', () => {
  const parts = parseYamlDocuments('f.yaml', '---\n# none\n---\nversion: a\n---\nversion: b\n---\n', schema);
  expect(parts.map(({ at, value }) => [at, value.version])).toEqual([
    ['f.yaml:4', 'a'],
    ['f.yaml:6', 'b'],
  ]);
});

it('can leave the defaults to the server', () => {
  expect(parseYamlInput('f.yaml', 'version: 1.10', schema)).toEqual({ version: '1.10' });
});

const bomb = Array.from({ length: 12 }, (_, n) => `  - &a${n + 1} [${Array(9).fill(`*a${n}`)}]`).join('\n');

it.each([
  ['an alias without an anchor', 'env: {}\nversion: *plan', 'f.yaml:2:10: *plan has no anchor'],
  ['an unknown tag', 'version: !ENV NAME', 'f.yaml:1:10: Unresolved tag: !ENV'],
  ['a duplicate key', 'env:\n  1: a\n  "1": b', 'f.yaml:3:3: Map keys must be unique'],
  ['a template left in', 'version: {{ name }}', 'f.yaml:1:11: a field name must be text'],
  ['a merge of text', 'env:\n  <<: text', 'f.yaml:2:3: "<<" merges a map'],
  ['a Latin-1 value', Buffer.from('version: Köln', 'latin1'), 'f.yaml:1:10: this text is not UTF-8'],
  ['a second document', 'version: a\n---\nversion: b', 'f.yaml:3:1: a second document'],
  ['no content', '# later\n', 'f.yaml:1:1: the file is empty'],
  ['a code fence', '```yaml\nversion: a\n```', 'f.yaml:1:1: this line is a Markdown code fence'],
  ['a no-break space after a key', 'version:\u00a0a\nenv: {}', 'f.yaml:1:1: this line has a no-break space'],
  ['a no-break space in the last entry', 'env:\n  A:\u00a0b', 'f.yaml:2:3: this line has a no-break space'],
  ['no-break spaces as indentation', 'env:\n  A:\n  \u00a0\u00a0B: c', 'f.yaml:3:3: this line has a no-break space'],
  ['tabs as indentation', 'ids:\n\t- a\n\t- b', 'f.yaml:2:1: Tabs are not allowed'],
  ['a number with a leading zero in quotes', 'wait_ms: "010"', 'expected number'],
  ['an alias of itself', 'any: &a [*a]', 'f.yaml:1:10: is nested more than 64 levels'],
  ['an alias bomb', `any:\n  - &a0 x\n${bomb}`, 'aliases expand to more than 100000 values'],
  ['deep nesting', `any: ${'['.repeat(1e5)}`, 'is nested more than 64 levels'],
  ['too many tokens', `any: [${'1,'.repeat(400_000)}]`, 'f.yaml:1:1: the file has more than 1000000 tokens'],
  ['too many bytes', 'x'.repeat(9 * 2 ** 20), 'f.yaml:1:1: the file is larger than the limit of 8 MiB'],
])('refuses %s', (_, content, message) => {
  expect(() => read(content)).toThrow(message);
});
