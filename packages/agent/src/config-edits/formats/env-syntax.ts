import { type ConfigSyntax, ConfigSyntaxError, type ConfigValue, Verbatim } from './config-syntax.ts';
import { appendLines, lineNumber, type Range, removeLines, replaceRange } from './text-ranges.ts';

export interface Assignment {
  readonly name: string;
  /** The value as it is written, with its quotes. */
  readonly source: string;
  readonly isExported: boolean;
  readonly range: Range;
}

const NAME = String.raw`[A-Za-z_][\w.-]*`;
const VALUE = String.raw`(?:"(?:[^"\\]|\\[\s\S])*"|'[^']*')?(?:\\\r?\n|[^\s]|[ \t]+(?=[^\s#]))*`;
const ASSIGNMENT = new RegExp(String.raw`^[ \t]*(export[ \t]+)?(${NAME})[ \t]*=(?:[ \t]+(?=[^\s#]))?(${VALUE})`, 'gm');
const BARE = /^[\w@%+=:,./-]*$/;

/**
 * `NAME=value` lines, as shells, systemd and Compose read them. Of repeated names, the last one counts. Values are
 * written so that nothing in them is expanded.
 */
export const envSyntax: ConfigSyntax = {
  isCaseSensitive: true,

  normalize({ path, value }) {
    const name = path.join('.');
    if (!new RegExp(`^${NAME}$`).test(name)) throw new ConfigSyntaxError('it is not a valid variable name');
    return { path: [name], value: value === undefined ? value : scalarText(value) };
  },

  read: (text) => Object.fromEntries(assignmentsOf(text).map(({ name, source }) => [name, envValue(source)])),

  set(text, [name], value) {
    const all = assignmentsOf(text);
    const found = all.findLast((one) => one.name === name);
    const written = value instanceof Verbatim ? value.source : sourceOf(String(value), found?.source[0]);
    if (found === undefined) return appendLines(text, [`${all.at(-1)?.isExported ? 'export ' : ''}${name}=${written}`]);
    return replaceRange(text, [found.range[1] - found.source.length, found.range[1]], written);
  },

  remove(text, [name]) {
    const ranges = assignmentsOf(text).flatMap((one) => (one.name === name ? [one.range] : []));
    return removeLines(text, ranges);
  },
};

export function assignmentsOf(text: string): Assignment[] {
  return [...text.matchAll(ASSIGNMENT)].map(({ 0: whole, 1: exported, 2: name = '', 3: source = '', index }) => {
    if (/^["']/.test(source) && !source.includes(source.charAt(0), 1)) {
      throw new ConfigSyntaxError(`line ${lineNumber(text, index)} opens a quote that is never closed`);
    }
    return { name, source, isExported: exported !== undefined, range: [index, index + whole.length] };
  });
}

/** A value of a format that has only strings. */
export function scalarText(value: ConfigValue): string | Verbatim {
  if (value instanceof Verbatim) return value;
  if (typeof value === 'object') throw new ConfigSyntaxError('the value must be a string, a number or a boolean');
  return String(value);
}

/** A value that depends on the program that reads it, such as `$HOME/data`, is kept as it is written. */
function envValue(source: string): string | Verbatim {
  if (/^'[^']*'$/.test(source)) return source.slice(1, -1);
  if (/^"(?:[^"\\$`]|\\["\\$`])*"$/.test(source)) return source.slice(1, -1).replaceAll(/\\(.)/g, '$1');
  return /["'\\$`]/.test(source) ? new Verbatim(source) : source;
}

/** @param quote the first character of the value that is replaced, whose quotes are kept */
function sourceOf(value: string, quote?: string): string {
  if (/\p{Cc}|[\u2028\u2029]/u.test(value)) throw new ConfigSyntaxError('the value must be on one line');
  if (BARE.test(value) && quote !== '"' && quote !== "'") return value;
  const prefersSingle = quote === "'" || /["\\$`]/.test(value);
  return prefersSingle && !value.includes("'") ? `'${value}'` : `"${value.replaceAll(/["\\$`]/g, '\\$&')}"`;
}
