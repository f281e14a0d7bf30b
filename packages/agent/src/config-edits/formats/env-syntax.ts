import { type ConfigSyntax, ConfigSyntaxError, type ConfigValue, Verbatim } from './config-syntax.ts';
import { appendLines, lineNumber, type Range, removeLines, replaceRange, replaceRanges } from './text-ranges.ts';

export interface Assignment {
  readonly name: string;
  /** The value as it is written, with its quotes. */
  readonly source: string;
  readonly isExported: boolean;
  readonly range: Range;
}

const NAME = String.raw`[A-Za-z_][\w.-]*`;
const VALUE = String.raw`(?:"(?:[^"\\]|\\[\s\S])*"|'[^']*')?(?:\\\r?\n|[^ \t\r\n]|[ \t]+(?=[^ \t\r\n#]))*`;
const ASSIGNMENT = new RegExp(
  String.raw`^[ \t]*(export[ \t]+)?(${NAME})[ \t]*(?:=|:(?!//))(?:[ \t]+(?=[^\s#]))?(${VALUE})`,
  'gm',
);
const QUOTED_OR_COMMENT = /\\[\s\S]|"(?:[^"\\]|\\[\s\S])*"|'[^']*'|(?<!\S)#.*/g;
/** An array, a further command or assignment, or a substitution that goes on in the next line. */
const MORE_THAN_A_VALUE = /^\(|;(?:\s|$|export\b)|&&|\|\||[\s;][A-Za-z_]\w*=|\$\([^()]*$|^[^`]*`[^`]*$/;
const BARE = /^[\w@%+=:,./-]*$/;

/**
 * `NAME=value` lines, as shells, systemd and Compose read them, and Compose's `NAME: value`. Of repeated names, the
 * last one counts. Values are written so that nothing in them is expanded.
 */
export const envSyntax: ConfigSyntax = {
  isCaseSensitive: true,

  normalize({ path, value }) {
    const name = path.join('.');
    if (!new RegExp(`^${NAME}$`).test(name)) throw new ConfigSyntaxError('it is not a valid variable name');
    return { path: [name], value: value === undefined ? value : scalarText(value) };
  },

  requireEditable(text, [name]) {
    const own = assignmentsOf(text).filter((one) => one.name === name);
    const others = replaceRanges(
      text,
      own.map(({ range }) => [range, ' '.repeat(range[1] - range[0])]),
    );
    const hidden = new RegExp(String.raw`(?<![^\s;])${String(name).replaceAll('.', '\\.')}\+?=`).exec(unquoted(others));
    const offset = own.find((one) => isShellCode(text, one))?.range[0] ?? hidden?.index;
    if (offset === undefined) return;
    throw new ConfigSyntaxError(
      `line ${lineNumber(text, offset)} is more than one NAME=value: give the variable a line of its own, or quote its value`,
    );
  },

  read: (text) => Object.fromEntries(assignmentsOf(text).map(({ name, source }) => [name, envValue(source)])),

  set(text, [name], value) {
    const all = assignmentsOf(text);
    const found = all.findLast((one) => one.name === name);
    const written = value instanceof Verbatim ? value.source : sourceOf(String(value), found?.source[0]);
    if (found === undefined) return appendLines(text, [`${all.at(-1)?.isExported ? 'export ' : ''}${name}=${written}`]);
    const end = found.range[1];
    // After an empty value, Compose would take the comment for the value.
    const empty = /^[ \t]+#/.test(text.slice(end)) ? '""' : '';
    return replaceRange(text, [end - found.source.length, end], written || empty);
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

/** The text at the same length, with its quoted parts and comments blanked out. */
function unquoted(text: string): string {
  return text.replaceAll(QUOTED_OR_COMMENT, (part) => '-'.repeat(part.length));
}

function isShellCode(text: string, { source, isExported, range }: Assignment): boolean {
  const bare = unquoted(source);
  const openQuote = /["']/.exec(bare)?.[0];
  if (openQuote !== undefined && text.includes(openQuote, range[1])) return true;
  return MORE_THAN_A_VALUE.test(bare) || (isExported && /^[^$`]*[ \t]\w+$/.test(bare));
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
