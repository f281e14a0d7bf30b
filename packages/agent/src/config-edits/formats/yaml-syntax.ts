import { isDeepStrictEqual } from 'node:util';
import type { KeyPath } from '@hoodcloud/domain/config/config-key';
import { diffArrays } from 'diff';
import {
  isAlias,
  isCollection,
  isSeq,
  isMap as isYamlMap,
  type Pair,
  type ParsedNode,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { addItem, type Bracketed, removeItem } from './bracketed-items.ts';
import {
  type ConfigSyntax,
  ConfigSyntaxError,
  type ConfigValue,
  flowText,
  isList,
  nested,
  quoted,
  valueAt,
} from './config-syntax.ts';
import {
  addLinesAfter,
  appendLines,
  indentAt,
  lineBreakOf,
  lineEnd,
  lineStart,
  type Range,
  removeLines,
  replaceRange,
} from './text-ranges.ts';
import { keyName, yamlTree } from './yaml-tree.ts';

type Entry = Pair<ParsedNode, ParsedNode | null>;

/** The deepest node on a path, the entry whose value it is, and the part of the path that does not exist. */
interface Found {
  readonly node: ParsedNode | null;
  readonly entry: Entry | null;
  readonly rest: KeyPath;
}

/** Strings that need no quotes. YAML 1.1, which many clients read, takes the excluded words for booleans. */
const PLAIN = /^(?!(?:y|n|yes|no|on|off|true|false|null|e\d+)$)(?:--?(?=[a-z]))?[a-z_/](?:[\w./@:=+-]*[\w/])?$/i;

export const yamlSyntax: ConfigSyntax = {
  read: (text) => yamlTree(text).data,

  set(text, path, value) {
    const found = descend(yamlTree(text).root, path);
    const { node, entry, rest } = found;
    if (rest.length > 0 && isYamlMap(node)) return addKey(text, node, rest, value);
    if (node === null || (entry === null && rest.length === path.length))
      return appendLines(text, blockLines(rest, value, ''));
    const before = valueAt(yamlSyntax.read(text), path);
    if (isSeq(node) && !node.flow && isList(before) && isList(value) && value.length > 0) {
      return replaceItems(text, node, before, value);
    }
    return replaceValue(text, node, entry, nested(rest, value));
  },

  remove(text, path) {
    const { node, entry, rest } = descend(yamlTree(text).root, path.slice(0, -1));
    const index = isYamlMap(node) && rest.length === 0 ? indexOf(node, path.at(-1)) : -1;
    if (!isYamlMap(node) || index === -1) throw new ConfigSyntaxError('it comes from a merge key (<<)');
    const entries = entriesOf(text, node);
    if (node.flow) return removeItem(text, entries, index);
    // Without its last key, a nested mapping would become null.
    if (node.items.length === 1 && path.length > 1) return replaceValue(text, node, entry, {});
    const [range = [0, 0], next] = entries.items.slice(index);
    if (indentAt(text, range[0]) !== null || next === undefined) return removeLines(text, [range]);
    return replaceRange(text, [range[0], next[0]], ''); // it shares its line with the dash of a list item
  },
};

function descend(node: ParsedNode | null, path: KeyPath, entry: Entry | null = null): Found {
  const [first, ...rest] = path;
  if (isAlias(node) && first !== undefined) {
    throw new ConfigSyntaxError(`it lies behind the alias *${node.source}, which other keys share`);
  }
  const item = isSeq(node) && typeof first === 'number' ? node.items[first] : undefined;
  if (item !== undefined) return descend(item, rest);
  const child = isYamlMap(node) ? node.items[indexOf(node, first)] : undefined;
  if (child?.value === null) throw new ConfigSyntaxError('it is written without a colon');
  return child === undefined ? { node, entry, rest: path } : descend(child.value, rest, child);
}

function indexOf(map: YAMLMap.Parsed, name: string | number | undefined): number {
  return map.items.findIndex(({ key }) => keyName(key) === name);
}

function addKey(text: string, map: YAMLMap.Parsed, path: KeyPath, value: ConfigValue): string {
  const entries = entriesOf(text, map);
  const [name, ...below] = path;
  if (map.flow) return addItem(text, entries, `${quoted(String(name))}: ${flowText(nested(below, value))}`);
  const indent = ' '.repeat(map.srcToken?.type === 'block-map' ? map.srcToken.indent : 0);
  return addLinesAfter(text, endOf(text, map), blockLines(path, value, indent));
}

function blockLines([name, ...below]: KeyPath, value: ConfigValue, indent: string): string[] {
  const key = `${indent}${valueText(String(name))}:`;
  return below.length === 0 ? [`${key} ${valueText(value)}`] : [key, ...blockLines(below, value, `${indent}  `)];
}

function replaceValue(text: string, node: ParsedNode, entry: Entry | null, value: ConfigValue): string {
  const [start, end] = [node.range[0], endOf(text, node)];
  const written = valueText(value, text[start]);
  if (node.range[0] === node.range[1]) return replaceRange(text, [end, end], ` ${written}`);
  if (entry === null || !isCollection(node) || node.flow) return replaceRange(text, [start, end], written);
  // A block list may be indented no deeper than its key, which no other value may.
  const colon = text.indexOf(':', entry.key.range[1]) + 1;
  const comment = /\s+#.*/.exec(text.slice(colon, lineEnd(text, colon)))?.[0] ?? '';
  return replaceRange(text, [colon, lineEnd(text, end)], ` ${written}${comment}`);
}

/** Items that stay keep their lines, with the comments beside and above them. */
function replaceItems(
  text: string,
  list: YAMLSeq.Parsed,
  before: readonly ConfigValue[],
  after: readonly ConfigValue[],
): string {
  const start = list.range[0];
  const indent = ' '.repeat(start - lineStart(text, start));
  const lineBreak = lineBreakOf(text);
  const ends = list.items.map((item) => lineEnd(text, endOf(text, item)));
  const old = ends.map((end, index) =>
    index === 0 ? lineBreak + indent + text.slice(start, end) : text.slice(ends[index - 1], end),
  );
  const parts = diffArrays([...before], [...after], { comparator: isDeepStrictEqual }).flatMap((change) => {
    if (change.added) return change.value.map((item) => `${lineBreak}${indent}- ${valueText(item)}`);
    const lines = old.splice(0, change.count);
    return change.removed ? [] : lines;
  });
  return replaceRange(text, [start, ends.at(-1) ?? start], parts.join('').trimStart());
}

function entriesOf(text: string, map: YAMLMap.Parsed): Bracketed {
  const items = map.items.map(({ key, value }): Range => [key.range[0], endOf(text, value ?? key)]);
  return { start: map.range[0], items };
}

/** The end of a node's last character. The parser's range also covers the line breaks and comments after a block. */
function endOf(text: string, node: ParsedNode): number {
  const last = isCollection(node) && !node.flow ? node.items.at(-1) : undefined;
  if (last !== undefined) return endOf(text, 'key' in last ? (last.value ?? last.key) : last);
  let end = node.range[1];
  while (/[ \t\r\n]/.test(text.charAt(end - 1))) end -= 1;
  return end;
}

/** @param quote the first character of the value that is replaced, whose quotes are kept */
function valueText(value: ConfigValue, quote?: string): string {
  if (typeof value !== 'string' || quote === '"') return flowText(value);
  if (quote === "'" && quoted(value) === `"${value}"`) return `'${value.replaceAll("'", "''")}'`;
  return PLAIN.test(value) ? value : quoted(value);
}
