import { type ConfigFormat, parseKey } from '@hoodcloud/domain/config/config-key';
import { describe, expect, it } from 'vitest';
import { ConfigDocument } from './config-document.ts';
import type { ConfigValue } from './config-syntax.ts';

type Keys = Readonly<Record<string, ConfigValue | undefined>>;
const REMOVE = undefined;
const ALIASES = `x: &x { a: 1 }\ny: &y { x: *x }\nz:\n${'- { <<: *y, b: *x }\n'.repeat(200)}`;

async function edit(format: ConfigFormat, content: string | Buffer, keys: Keys): Promise<Buffer> {
  const document = await ConfigDocument.parse('/etc/node/config', format, Buffer.from(content));
  return document.edit(Object.entries(keys).map(([key, value]) => ({ path: parseKey(key) ?? [], value }))).content;
}

const EDITS: Readonly<Record<ConfigFormat, readonly (readonly [string, string, Keys, string])[]>> = {
  toml: [
    ['one of two keys with the same name', 'a = 1\n[t]\na  =  1 # why\n', { 't.a': 2 }, 'a = 1\n[t]\na  =  2 # why\n'],
    ['a key that also appears in a string', 's = """\na = 1\n"""\na = 1\n', { a: 2 }, 's = """\na = 1\n"""\na = 2\n'],
    [
      'a new key, above the next table',
      '[t]\n  a = 1\n\n# u\n[u]\n',
      { 't.b': true },
      '[t]\n  a = 1\n  b = true\n\n# u\n[u]\n',
    ],
    ['a new top-level key', '[t]\na = 1\n', { b: 'x' }, 'b = "x"\n[t]\na = 1\n'],
    ['a new table', 'a = 1\n', { 't.u.b': [1, 'x'] }, 'a = 1\n\n[t.u]\nb = [1, "x"]\n'],
    ['a parent of an existing table', '[t.u]\na = 1\n', { 't.b': 1 }, '[t.u]\na = 1\n\n[t]\nb = 1\n'],
    ['dotted keys', 't.a = 1\nu.a = 1\n', { 't.b': 2, 'u.a': REMOVE }, 't.a = 1\nt.b = 2\n'],
    ['an inline table', 't = { a = 1, b = 2 }\n', { 't.a': REMOVE, 't.c': 3 }, 't = { b = 2, c = 3 }\n'],
    ['an array of tables', '[[p]]\na = 1\n[[p]]\na = 1\n', { 'p[1].a': 2 }, '[[p]]\na = 1\n[[p]]\na = 2\n'],
    ['a float, which stays one', 'a = 1.5\nb = 1.0\n', { a: 2, b: 1 }, 'a = 2.0\nb = 1.0\n'],
    ['quotes', `a = 'x'\n"b.c" = 'x'\n`, { a: 'y', '"b.c"': `it's` }, `a = 'y'\n"b.c" = "it's"\n`],
    ['a key that changes its case', 'a = 1\n', { A: 1, a: REMOVE }, 'A = 1\n'],
    ['a removed table', '[t]\na = [\n 1,\n]\n[t.u]\nb = 1\n# v\n[v]\n', { t: REMOVE, x: REMOVE }, '# v\n[v]\n'],
    ['a key named like a property of objects', '', { toString: 1, constructor: 2 }, 'toString = 1\nconstructor = 2\n'],
  ],
  yaml: [
    ['a nested key', 'a:\n    b:   1 # why\n    c: 0x0f\n', { 'a.b': 2 }, 'a:\n    b:   2 # why\n    c: 0x0f\n'],
    [
      'strings that look like other types',
      'a: x\nb: x\nc: x\n',
      { a: 'no', b: '0x1f', c: '1.0' },
      'a: "no"\nb: "0x1f"\nc: "1.0"\n',
    ],
    [
      'a new key',
      'a:\n  b: |\n    text\n# c\nc: 1\n',
      { 'a.d.e': 1 },
      'a:\n  b: |\n    text\n  d:\n    e: 1\n# c\nc: 1\n',
    ],
    ['empty values', 'a:\nb: # why\nc:\n', { a: 1, b: 2, 'c.d': 3 }, 'a: 1\nb: 2 # why\nc: {"d": 3}\n'],
    ['a file of comments', '# only\n', { 'a.b': 1 }, '# only\na:\n  b: 1\n'],
    ['a block scalar', 'a: >\n  x\n  y\n\nb: 1\n', { a: 'z' }, 'a: z\n\nb: 1\n'],
    [
      'a list with comments',
      'a:\n- x # 1\n# 2\n- y\n- z\nb: 1\n',
      { a: ['x', 'y', 'w'] },
      'a:\n- x # 1\n# 2\n- y\n- w\nb: 1\n',
    ],
    ['a list that becomes empty', 'a: # why\n- x\nb: 1\n', { a: [] }, 'a: [] # why\nb: 1\n'],
    ['the first key of a list item', 'l:\n- a: 1\n  b: 2\n', { 'l[0].a': REMOVE }, 'l:\n- b: 2\n'],
    ['the last key of a mapping', 'a:\n  b: 1\nc: 1\n', { 'a.b': REMOVE }, 'a: {}\nc: 1\n'],
    ['a value that ends in a no-break space', 'a: x\u00a0\n', { a: 1 }, 'a: 1\n'],
    [
      'a key that looks like a number',
      '0xa9:\n  a: 1\n1.10: 1\n',
      { '0xa9.a': 2, '"1.10"': REMOVE },
      '0xa9:\n  a: 2\n',
    ],
    [
      'a file that is a list',
      '---\n- a: 1\n- a: 1\n  b: 1\n',
      { '[0].c': 3, '[1].a': 2, '[1].b': REMOVE },
      '---\n- a: 1\n  c: 3\n- a: 2\n',
    ],
    ['many aliases', `a: 1\n${ALIASES}`, { a: 2 }, `a: 2\n${ALIASES}`],
    ['a merged key', 'x: &x\n  a: 1\nz:\n  <<: *x\n', { 'z.a': 2 }, 'x: &x\n  a: 1\nz:\n  <<: *x\n  a: 2\n'],
  ],
  json: [
    [
      'a key beside a large number',
      '{"a":1,"n":12345678901234567890}',
      { a: null },
      '{"a":null,"n":12345678901234567890}',
    ],
    ['a new key', '{\n\t"a": 1 // why, not\n}\n', { 'b.c': 2 }, '{\n\t"a": 1, // why, not\n\t"b": {"c": 2}\n}\n'],
    ['a trailing comma', '{\n  "a": 1,\n}', { b: 2 }, '{\n  "a": 1,\n  "b": 2,\n}'],
    ['the last key', '{\n  "a": 1, // why\n  "b": 2\n}', { b: REMOVE }, '{\n  "a": 1 // why\n}'],
    ['a repeated key', '{"a": 1, "b": 1, "a": 2, "b": 2}', { a: 3, b: REMOVE }, '{"a": 1, "a": 3}'],
  ],
  env: [
    ['an empty value before a comment', 'A=1 # why\nB=1\n', { A: '', B: '' }, 'A="" # why\nB=\n'],
    ["Compose's colon", 'A: 1\nB=a\u00a0b\n', { A: 2, B: 'c' }, 'A: 2\nB=c\n'],
    ['flags and URLs without quotes', 'A=--a --b=1\nB=http://a?A=1&B=2\n', { A: 1, B: 2 }, 'A=1\nB=2\n'],
    ['the last of two assignments', 'A=1\n#A=0\nexport A=2 # why\n', { A: 3 }, 'A=1\n#A=0\nexport A=3 # why\n'],
    ['a name inside a value', 'B="x\nA=1"\nA=1\nAA=1\n', { A: REMOVE }, 'B="x\nA=1"\nAA=1\n'],
    ['values that need quotes', 'A=\nB="x"\n', { A: 'a b', B: 'y', C: '$x' }, `A="a b"\nB="y"\nC='$x'\n`],
    ['a file without a final line break', 'export A=1', { B: true }, 'export A=1\nexport B=true'],
  ],
  ini: [
    ['comments of a list', 'n=a # 1\n# two\nn=b # 2\n', { n: ['b', 'c'] }, '# two\nn=b # 2\nn=c\n'],
    ['a list in another order', 'n=a # 1\nn=b # 2', { n: ['c', 'b', 'a'] }, 'n=c\nn=b # 2\nn=a # 1'],
    ['a no-break space', 'a=my\u00a0node\n', { a: 'b' }, 'a=b\n'],
    [
      "lnd's keys, with and without their section",
      '[Application Options]\nalias=a\n[Tor]\ntor.active=true\ntor.v3=1\n',
      { alias: 'b', 'tor.active': false, 'Tor.tor.v3': 0, 'tor.dns': 'x', 'db.backend': 'y' },
      '[Application Options]\nalias=b\ndb.backend=y\n[Tor]\ntor.active=false\ntor.v3=0\ntor.dns=x\n',
    ],
    ['a key in a section', 'a=1\n[main]\na = 1 ; why\n', { 'main.a': 2 }, 'a=1\n[main]\na = 2 ; why\n'],
    [
      'new keys',
      'a=1\n[main]\n\n[test]\n',
      { b: 1, 'main.c': 1, 'x.d': 1 },
      'a=1\nb=1\n[main]\nc=1\n\n[test]\n\n[x]\nd=1\n',
    ],
    ['a repeated key', 'n=a\nx=1\nn=b\n', { n: ['a', 'c', 'd'] }, 'n=a\nx=1\nn=c\nn=d\n'],
    [
      'a dotted key',
      '[Application Options]\ndb.backend=a\n',
      { 'Application Options.db.backend': 'b' },
      '[Application Options]\ndb.backend=b\n',
    ],
    ['keys without a value', 'a\nb\nn=1\nn=2\n', { a: 1, b: REMOVE, n: REMOVE }, 'a=1\n'],
  ],
};

describe.each(Object.keys(EDITS) as ConfigFormat[])('editing %s', (format) => {
  it.each(EDITS[format])('%s', async (_, before, keys, after) => {
    const windows = (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`;
    expect(String(await edit(format, before, keys))).toBe(after);
    expect(String(await edit(format, after, keys))).toBe(after);
    if (before.includes('\n')) expect(String(await edit(format, windows(before), keys))).toBe(windows(after));
  });
});

it('keeps bytes that are not UTF-8', async () => {
  const latin1 = (text: string) => Buffer.from(text, 'latin1');
  expect(await edit('ini', latin1('# für\na=1\n'), { a: 2 })).toEqual(latin1('# für\na=2\n'));
});

it.each<[ConfigFormat, string | Buffer, Keys, string]>([
  ['toml', 'a = 1\nb = \n', { a: 2 }, '/etc/node/config cannot be edited: line 2 is not valid TOML'],
  ['toml', 'a = 1\n', { 'a.b': 2 }, 'a.b cannot be set in /etc/node/config: a is a value, which has no keys'],
  ['toml', '[t]\na = 1\n', { t: 2 }, 't cannot be set in /etc/node/config: it is a table'],
  ['toml', '[[p]]\na = 1\n', { 'p.a': 2 }, 'p is a list'],
  ['toml', '[[p]]\na = 1\n', { 'p[1].a': 2 }, 'p has no item [1]'],
  ['toml', '', { a: null }, 'TOML has no null'],
  ['toml', Buffer.from('\ufeffa = 1\n', 'utf16le'), { a: 2 }, 'save it as UTF-8'],
  ['yaml', 'a: &x 1\nb: *x\n', { a: 2 }, 'other keys would change too'],
  ['yaml', 'a: &x\n  c: 1\nb: *x\n', { 'b.c': 2 }, 'behind the alias *x'],
  [
    'yaml',
    'a: &x\n  c: 1\nb:\n  <<: *x\n',
    { 'b.c': REMOVE },
    'b.c cannot be removed from /etc/node/config: it comes from a merge key',
  ],
  ['yaml', 'a: 1\n---\na: 2\n', { a: 2 }, 'more than one YAML document'],
  ['yaml', 'a: 1\na: 2\n', { a: 2 }, 'line 2 is not valid YAML (duplicate key)'],
  ['json', '{\n"a": 1\n"b": 2}', { a: 2 }, 'line 3 is not valid JSON'],
  ['yaml', 'a:\u00a01\nb: 1\n', { a: 2 }, 'no-break space'],
  ['toml', 'a\u00a0= 1\n', { a: 2 }, 'no-break space'],
  ['ini', 'a: 1\n', { a: 2 }, 'line 1 sets it without "="'],
  ['json', '[1]', { a: 2 }, 'the file is a list'],
  ['env', 'A=1\nB="x\n', { A: 2 }, 'line 2 opens a quote'],
  ['json', '{"Sync": {"Fast": true}}', { 'Sync.fast': false }, 'the file spells it Sync.Fast'],
  ['ini', '[P2P]\nPex=1\n', { 'p2p.pex': REMOVE }, 'the file spells it P2P.Pex'],
  ['env', 'export A=1 B=2\n', { A: 3 }, 'line 1 is more than one NAME=value'],
  ['env', 'B=1\nexport A=1 B=2\n', { B: 1 }, 'line 2 is more than one'],
  ['env', 'A=1; export A\n', { A: REMOVE }, 'line 1 is more than one'],
  ['env', 'A=(\n  --a\n)\n', { A: 3 }, 'line 1 is more than one'],
  ['env', 'A=--a="x\ny"\n', { A: 3 }, 'line 1 is more than one'],
  ['env', 'A=1\nA+=2\n', { A: 3 }, 'line 2 is more than one'],
  ['env', 'A=1\n', { A: [1] }, 'must be a string, a number or a boolean'],
  ['env', 'A=1\n', { 'A B': 1 }, 'not a valid variable name'],
  ['ini', 'a=1\n', { a: 'x\nb=2' }, 'must be on one line'],
  ['ini', 'a=1\n', { a: 'x ; y' }, 'would not read back'],
  ['ini', 'a=1\rb=1\r', { a: 2 }, 'ends with CR alone'],
  ['ini', Buffer.from('# ü\n', 'latin1'), { a: 'ü' }, 'only ASCII'],
])('refuses %s %j with %j', async (format, content, keys, message) => {
  await expect(edit(format, content, keys)).rejects.toMatchObject({
    code: 'config_edit_refused',
    message: expect.stringContaining(message),
  });
});

it.each<[ConfigFormat, string, string]>([
  ['ini', 'limit of 4 MiB', '#'.repeat(2 ** 22 + 1)],
  ['toml', '100000 lines or items', `a = [${'1,'.repeat(100_001)}]`],
  ['toml', '64 levels', `${'a.'.repeat(70)}a = 1`],
  ['json', '64 levels', '['.repeat(70) + ']'.repeat(70)],
  ['json', 'nested too deeply', '['.repeat(90_000)],
  ['yaml', '64 levels', '['.repeat(90_000)],
  ['yaml', '100000 values', `- &a x\n${'- &b [*a, *a]\n- &a [*b, *b]\n'.repeat(20)}`],
])('refuses %s past a limit: %s', async (format, message, content) => {
  await expect(edit(format, content, {})).rejects.toThrow(message);
});
