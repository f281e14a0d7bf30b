import { diffArrays } from 'diff';
import { type ConfigSyntax, ConfigSyntaxError, isList, sharedParse } from './config-syntax.ts';
import { scalarText } from './env-syntax.ts';
import {
  addLinesAfter,
  appendLines,
  lineBreakOf,
  lineEnd,
  lineNumber,
  nextLineStart,
  prependLines,
  type Range,
  removeLines,
  replaceRange,
  replaceRanges,
} from './text-ranges.ts';

interface Setting {
  /** `section.key`, or `key` before the first section. */
  readonly name: string;
  readonly indent: string;
  readonly key: string;
  /** The equals sign with the spaces around it; empty for a key without a value. */
  readonly separator: string;
  /** The value as it is written. */
  readonly source: string;
  /** The line without its comment. */
  readonly range: Range;
}

interface Section {
  /** Empty for the lines before the first header. */
  readonly name: string;
  /** Offset of the header; null if there is none. */
  readonly header: number | null;
  readonly settings: Setting[];
}

/** The main section of programs that use go-flags, such as lnd and btcd. */
const MAIN_SECTION = 'Application Options';
const HEADER = /^\s*\[([^\]]+)\]\s*(?:[#;].*)?$/;
const WORDS = String.raw`(?:[^ \t]|[ \t]+(?=[^ \t#;]))*`;
const SETTING = new RegExp(
  String.raw`^([ \t]*)([^\s=#;[](?:[^\s=]|[ \t]+(?=[^\s=#;]))*)(?:([ \t]*=(?:[ \t]+(?=[^\s#;]))?)((?:"[^"]*")?${WORDS}))?`,
);

/**
 * `key = value` lines under optional `[section]` headers. A key that is repeated, like `addnode` in `bitcoin.conf`, is
 * a list.
 */
export const iniSyntax: ConfigSyntax = {
  normalize({ path, value }, text) {
    if (path.some((part) => typeof part === 'number')) throw new ConfigSyntaxError('set the whole list instead');
    const values = value === undefined ? [] : isList(value) ? value : [value];
    return {
      path: [fullName(text, path.join('.'))],
      value: values.length > 1 ? values.map(scalarText) : values.map(scalarText)[0],
    };
  },

  requireEditable(text, [name]) {
    const other = settingsOf(text).find(
      (one) =>
        one.separator === '' && one.name.startsWith(`${name}`) && /^[:\s]/.test(one.name.slice(`${name}`.length)),
    );
    if (other) throw new ConfigSyntaxError(`line ${lineNumber(text, other.range[0])} sets it without "="`);
  },

  read(text) {
    const byName = new Map<string, string[]>();
    for (const { name, source } of settingsOf(text)) {
      const values = byName.get(name) ?? [];
      values.push(source.replace(/^"([^"]*)"$/, '$1'));
      byName.set(name, values);
    }
    return Object.fromEntries(
      [...byName].map(([name, values]) => [name, values.length > 1 ? values : values.join('')]),
    );
  },

  set(text, [name], value) {
    const values = (isList(value) ? value : [value]).map(String);
    if (values.some((one) => /\p{Cc}/u.test(one))) throw new ConfigSyntaxError('the value must be on one line');
    const found = settingsOf(text).filter((one) => one.name === name);
    const last = found.at(-1);
    if (last === undefined) return addSetting(text, String(name), values);
    if (found.length > 1 || isList(value)) return replaceList(text, found, last, values);
    return replaceRange(text, last.range, lineOf(last, String(value)));
  },

  remove(text, [name]) {
    const ranges = settingsOf(text).flatMap((one) => (one.name === name ? [one.range] : []));
    return removeLines(text, ranges);
  },
};

/** The switches by which Bitcoin's family selects a network, and the section of each. */
const NETWORKS = { regtest: 'regtest', testnet: 'test', testnet4: 'testnet4', signet: 'signet' };
/** Their values add up instead of overriding each other. */
const ADDITIVE = /^(addnode|seednode|connect|debug|rpcauth|rpcallowip|whitelist|onlynet|uacomment|includeconf)$/;

/** The key under the selected network's section that the client reads instead of this one; null if there is none. */
export function overridingKey(text: string, key: string): string | null {
  const values = new Map(settingsOf(text).map(({ name, source }) => [name, source]));
  const switched = Object.entries(NETWORKS).find(([name]) => values.get(name) === '1')?.[1];
  const other = `${values.get('chain') ?? switched ?? 'main'}.${key}`;
  const differs = values.has(key) && values.has(other) && values.get(other) !== values.get(key);
  return differs && !ADDITIVE.test(key) ? other : null;
}

function settingsOf(text: string): Setting[] {
  return sectionsOf(text).flatMap(({ settings }) => settings);
}

const sectionsOf = sharedParse((text): readonly Section[] => {
  let section: Section = { name: '', header: null, settings: [] };
  const sections = [section];
  for (const { 0: line, index } of text.matchAll(/[^\r\n]+/g)) {
    const name = HEADER.exec(line)?.[1]?.trim();
    if (name !== undefined) {
      section = { name, header: index, settings: [] };
      sections.push(section);
    } else if (/^\s*\[/.test(line)) {
      throw new ConfigSyntaxError(`line ${lineNumber(text, index)} is not a valid section header`);
    }
    const [whole, indent = '', key = '', separator = '', source = ''] = SETTING.exec(line) ?? [];
    if (whole === undefined) continue;
    const range: Range = [index, index + whole.length];
    section.settings.push({ name: prefixOf(section) + key, indent, key, separator, source, range });
  }
  return sections;
});

/** lnd finds an option by its key alone, which repeats the name of its section: `tor.active` under `[Tor]`. */
function fullName(text: string, name: string): string {
  const [sections, settings] = [sectionsOf(text), settingsOf(text)];
  if (settings.some((one) => one.name === name)) return name;
  const isIn = (section: Section, key: string): boolean =>
    key.toLowerCase().startsWith(`${section.name.toLowerCase()}.`);
  const main = sections.find((one) => one.name === MAIN_SECTION);
  if (main === undefined && !sections.some((one) => one.settings.some(({ key }) => isIn(one, key)))) return name;
  const found = settings.findLast(({ key }) => key === name);
  if (found !== undefined) return found.name;
  if (name.startsWith(`${MAIN_SECTION}.`) || /^([^.]+)\.\1\./i.test(name)) return name;
  const section = sections.find((one) => isIn(one, name)) ?? main;
  return section === undefined ? name.replace(/^[^.]+\./, '$&$&') : prefixOf(section) + name;
}

/** Values that stay keep their lines, with the comments beside and above them. */
function replaceList(text: string, found: readonly Setting[], model: Setting, values: readonly string[]): string {
  const lineBreak = lineBreakOf(text);
  const before = found.map(({ source }) => source.replace(/^"([^"]*)"$/, '$1'));
  const lines = found.map(({ range }) => text.slice(range[0], lineEnd(text, range[1])));
  const written = found.map(() => '');
  let next = 0;
  for (const { added, removed, value: items } of diffArrays(before, [...values])) {
    for (const item of items) {
      const line = lines[added ? before.indexOf(item) : next++] ?? lineOf(model, item);
      if (!removed) written[Math.max(0, next - 1)] += line + lineBreak;
    }
  }
  const edited = replaceRanges(
    text,
    found.map(({ range }, index) => [[range[0], nextLineStart(text, range[1])], written[index] ?? '']),
  );
  return text.endsWith('\n') ? edited : edited.replace(/\r?\n$/, '');
}

/** Adds to the section with the longest matching name, or to a new one that the first part of the name gives. */
function addSetting(text: string, name: string, values: readonly string[]): string {
  const sections = sectionsOf(text);
  const section = sections
    .filter((one) => name.startsWith(prefixOf(one)))
    .reduce((best, one) => (one.name.length >= best.name.length ? one : best));
  const above = section.settings.at(-1);
  const separator = settingsOf(text).find(({ source }) => source !== '')?.separator ?? '=';
  const lines = (key: string) =>
    values.map((one) => lineOf({ indent: above?.indent ?? '', key, separator, source: '' }, one));
  const key = name.slice(prefixOf(section).length);
  const dot = key.indexOf('.');
  const hasDottedKeys = section.settings.some((one) => one.key.includes('.'));
  if (section.header === null && dot !== -1 && !hasDottedKeys) {
    return appendLines(text, ['', `[${key.slice(0, dot)}]`, ...lines(key.slice(dot + 1))]);
  }
  const offset = above?.range[1] ?? section.header;
  return offset === null ? prependLines(text, lines(key)) : addLinesAfter(text, offset, lines(key));
}

function prefixOf({ name }: Section): string {
  return name === '' ? '' : `${name}.`;
}

/** Quotes are kept but never added, because many programs take them as part of the value. */
function lineOf({ indent, key, separator, source }: Omit<Setting, 'name' | 'range'>, value: string): string {
  const line = `${indent}${key}${separator || '='}${/^"[^"]*"$/.test(source) ? `"${value}"` : value}`;
  return value === '' ? line.trimEnd() : line;
}
