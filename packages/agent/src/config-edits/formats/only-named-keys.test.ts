import { parseEnv } from 'node:util';
import { CONFIG_FORMATS, type ConfigFormat, type KeyPath } from '@hoodcloud/domain/config/config-key';
import * as fc from 'fast-check';
import { getStaticTOMLValue, parseTOML } from 'toml-eslint-parser';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { ConfigDocument } from './config-document.ts';
import { type ConfigValue, isMap, valueAt } from './config-syntax.ts';

type Scalar = string | number | boolean;

/** How a test writes a format, and reads it back without the editor. */
interface Dialect {
  readonly comment: string;
  readonly frame: (lines: string[]) => string[];
  readonly section: (name: string, lines: string[]) => string[];
  readonly line: (name: string, value: Scalar, spaces: string) => string;
  readonly read: (text: string, section: string, name: string) => unknown;
  readonly values: fc.Arbitrary<Scalar>;
}

const tricky = fc.constantFrom('', 'no', '0x1f', '1e3', 'a: b', '# x', 'k0 = 1', '[s0]', `"'\\`, '$&', 'ü\n\u2028');
const typed = fc.oneof(tricky, fc.string(), fc.integer(), fc.boolean());
const words = fc.stringMatching(/^[a-z0-9:/=,$]{1,6}( [a-z]{1,3})?$/);
const at = (data: unknown, ...path: string[]) => valueAt(data as ConfigValue, path);
const same = (lines: string[]) => lines;
const underHeader = (name: string, lines: string[]) => [`[${name}]`, ...lines];

const DIALECTS: Readonly<Record<ConfigFormat, Dialect>> = {
  toml: {
    ...{ comment: '#', frame: same, section: underHeader, values: typed },
    line: (name, value, spaces) => `${spaces}${name}${spaces}= ${JSON.stringify(value)}`,
    read: (text, section, name) => at(getStaticTOMLValue(parseTOML(text)), section, name),
  },
  yaml: {
    ...{ comment: '#', frame: same, values: typed },
    section: (name, lines) => [`${name}:`, '   kept: 1', ...lines],
    line: (name, value, spaces) => `   ${name}: ${spaces}${JSON.stringify(value)}`,
    read: (text, section, name) => at(parse(text, { version: '1.1' }), section, name),
  },
  json: {
    ...{ comment: '//', values: typed },
    frame: (lines) => ['{', ...lines, '"kept": 1,', '}'],
    section: (name, lines) => [`"${name}": {`, '"kept": 1,', ...lines, '},'],
    line: (name, value, spaces) => `${spaces}"${name}":${spaces}${JSON.stringify(value)},`,
    read: (text, section, name) => at(parse(text.replaceAll(/\/\/ note.*/g, '')), section, name),
  },
  env: {
    ...{ comment: '#', frame: same, values: words },
    section: (name, lines) => lines.map((line) => line.replace(/^k/, `${name}.k`)),
    line: (name, value) => `${name}='${value}'`,
    read: (text, section, name) => parseEnv(text)[`${section}.${name}`],
  },
  ini: {
    ...{ comment: ';', frame: same, section: underHeader, values: words },
    line: (name, value, spaces) => `${name}${spaces}=${spaces}${value}`,
    read(text, section, name) {
      const body = text.split(`[${section}]`)[1]?.split(/^\[/m)[0] ?? '';
      return new RegExp(`^${name} *= *(.*?)(?: ; note.*)?$`, 'm').exec(body)?.[1];
    },
  },
};

function files({ values }: Dialect) {
  const key = fc.record({
    before: fc.option(values, { nil: undefined }),
    change: fc.oneof(fc.constant('keep' as const), fc.constant('remove' as const), fc.record({ to: values })),
    spaces: fc.constantFrom('', ' ', '   '),
    commented: fc.boolean(),
  });
  return fc.record({
    sections: fc.array(fc.array(key, { maxLength: 4 }), { minLength: 1, maxLength: 3 }),
    lineBreak: fc.constantFrom('\n', '\r\n'),
    bom: fc.constantFrom('', '\ufeff'),
    endsWithBreak: fc.boolean(),
  });
}

it.each(CONFIG_FORMATS)('changes only the lines of the named keys in %s', async (format) => {
  const dialect = DIALECTS[format];
  const note = `${dialect.comment} note, k0 = 1`;
  const property = fc.property(files(dialect), async ({ sections, lineBreak, bom, endsWithBreak }) => {
    const write = (isWritten: (change: unknown) => boolean) => {
      const lines = sections.flatMap((keys, section) => {
        const body = keys.flatMap(({ before, change, spaces, commented }, index) => {
          if (before === undefined) return [];
          const line = dialect.line(`k${index}`, before, spaces) + (commented ? ` ${note}` : '');
          return isWritten(change) ? [note, line] : [note];
        });
        return dialect.section(`s${section}`, body);
      });
      return [note, note, ...dialect.frame(lines)];
    };
    const keys = sections.flatMap((all, section) =>
      all.map((key, index) => ({ ...key, path: [`s${section}`, `k${index}`] as const })),
    );
    const edits = keys.flatMap(({ path, change }) =>
      change === 'keep' ? [] : [{ path, value: change === 'remove' ? undefined : change.to }],
    );
    const original = bom + write(() => true).join(lineBreak) + (endsWithBreak ? lineBreak : '');

    const edited = String((await ConfigDocument.parse('file', format, Buffer.from(original))).edit(edits).content);

    const setValues = edits.filter(({ value }) => value !== undefined).length;
    const lines = edited.slice(bom.length).split(lineBreak);
    const untouched = [...write((change) => change === 'keep'), ...(endsWithBreak ? [''] : [])];
    expect(edited.startsWith(bom + note)).toBe(true);
    expect(lines).toHaveLength(untouched.length + setValues);
    expect(lines.reduce((found, line) => found + Number(line === untouched[found]), 0)).toBe(untouched.length);
    for (const { path, before, change } of keys) {
      const wanted = change === 'keep' ? before : change === 'remove' ? undefined : change.to;
      expect(dialect.read(edited.slice(bom.length), ...path)).toBe(wanted);
    }
  });
  await fc.assert(property, { seed: 20, numRuns: 60 });
});

const { tree } = fc.letrec<{ tree: Record<string, ConfigValue>; value: ConfigValue }>((tie) => ({
  tree: fc.dictionary(fc.constantFrom('a', 'b', 'c d', 'e.f', '1'), tie('value'), {
    noNullPrototype: true,
    maxKeys: 3,
  }),
  value: fc.oneof({ maxDepth: 3 }, typed, fc.constant(null), tie('tree'), fc.array(tie('value'), { maxLength: 3 })),
}));

/** Every key and list item, and one new key in every mapping. */
function pathsOf(data: ConfigValue): KeyPath[] {
  const children = Array.isArray(data) ? [...data.entries()] : isMap(data) ? Object.entries(data) : [];
  const below = children.flatMap(([part, inner]) => [[part], ...pathsOf(inner).map((path) => [part, ...path])]);
  return isMap(data) ? [['new'], ...below] : below;
}

it.each<[ConfigFormat, string, (data: unknown) => string]>([
  ['json', 'compact', (data) => JSON.stringify(data)],
  ['json', 'indented', (data) => JSON.stringify(data, null, 2)],
  ['yaml', 'block', (data) => stringify(data, { indentSeq: false, aliasDuplicateObjects: false })],
  ['yaml', 'flow', (data) => stringify(data, { collectionStyle: 'flow', lineWidth: 30, aliasDuplicateObjects: false })],
])('sets or removes any key of %s in %s style', async (format, _, write) => {
  const property = fc.property(tree, fc.nat(), tree, async (data, choice, { a: given }) => {
    const paths = pathsOf(data);
    const path = paths[choice % paths.length] ?? [];
    const last = path.at(-1) ?? '';
    const value = typeof last === 'number' ? (given ?? 0) : given;
    const expected = JSON.parse(JSON.stringify(data));
    Reflect.set(valueAt(expected, path.slice(0, -1)) as object, last, value);

    const edited = (await ConfigDocument.parse('file', format, Buffer.from(write(data)))).edit([{ path, value }]);

    expect(format === 'json' ? JSON.parse(edited.text) : (parse(edited.text) ?? {})).toEqual(expected);
  });
  await fc.assert(property, { seed: 20, numRuns: 100 });
});
