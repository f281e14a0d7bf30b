/** Control characters, line separators, and the marks that change the direction of text. */
const UNPRINTABLE = /[\p{Cc}\u2028\u2029\p{Bidi_Control}]/gu;
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour code starts with ESC
const COLOR_CODE = /\u001b\[[\d;:]*m/g;
/** The fields that hold a document. Whoever shows one sets its lines apart. */
const DOCUMENT_FIELDS: ReadonlySet<string> = new Set(['diff', 'notes', 'content']);
const NAMES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r' };

/**
 * Text that cannot act on a terminal. Colour codes are dropped, and the other control characters, except newlines and
 * tabs, are shown as escapes.
 */
export function printable(text: string): string {
  return text.split(/\r?\n/).map(oneLine).join('\n');
}

/** Like `printable`, for text within a line: it cannot start a line of its own either. */
export function oneLine(text: string): string {
  return text.replace(COLOR_CODE, '').replace(UNPRINTABLE, escaped);
}

/** A JSON value with `oneLine` applied to its strings, except for documents such as a diff. */
export function oneLineIn<Value>(value: Value): Value {
  if (typeof value === 'string') return oneLine(value) as Value;
  if (Array.isArray(value)) return value.map(oneLineIn) as Value;
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).map(([name, item]) => [
    oneLine(name),
    typeof item === 'string' && DOCUMENT_FIELDS.has(name) ? printable(item) : oneLineIn(item),
  ]);
  return Object.fromEntries(entries) as Value;
}

function escaped(character: string): string {
  if (character === '\t') return character;
  return NAMES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
