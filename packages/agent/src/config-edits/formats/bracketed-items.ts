import { addLinesAfter, indentAt, lineEnd, type Range, removeLines, replaceRange } from './text-ranges.ts';

/** Comma-separated items between brackets: a JSON object, a YAML flow mapping or a TOML inline table. */
export interface Bracketed {
  /** Offset of the opening bracket. */
  readonly start: number;
  readonly items: readonly Range[];
}

const UP_TO_COMMA = /^(?:\s|(?:#|\/\/).*[\r\n]|\/\*(?:(?!\*\/)[\s\S])*\*\/)*,/;
const NOTHING_MORE = /^\s*(?:,\s*)?(?:(?:#|\/\/).*)?$/;

/** Adds a last item, on a line of its own if the one before has one. */
export function addItem(text: string, { start, items }: Bracketed, item: string): string {
  const last = items.at(-1);
  if (last === undefined) return replaceRange(text, [start + 1, start + 1], item);
  const end = last[1];
  const indent = indentAt(text, last[0]);
  if (indent === null || !endsLine(text, end)) return replaceRange(text, [end, end], `, ${item}`);
  const comma = commaAfter(text, end);
  if (comma !== null) return addLinesAfter(text, comma, [`${indent}${item},`]);
  return replaceRange(addLinesAfter(text, end, [indent + item]), [end, end], ',');
}

/** Removes an item and one comma. */
export function removeItem(text: string, { items }: Bracketed, index: number): string {
  const [item, previous] = [items[index], items[index - 1]];
  if (item === undefined) return text;
  const ownComma = commaAfter(text, item[1]);
  if (ownComma !== null) return cut(withoutComma(text, ownComma), item);
  const comma = previous === undefined ? null : commaAfter(text, previous[1]);
  if (comma === null) return cut(text, item);
  if (/^,[ \t]*$/.test(text.slice(comma, item[0]))) return replaceRange(text, [comma, item[1]], '');
  return replaceRange(cut(text, item), [comma, comma + 1], '');
}

function cut(text: string, item: Range): string {
  const hasOwnLines = indentAt(text, item[0]) !== null && endsLine(text, item[1]);
  return hasOwnLines ? removeLines(text, [item]) : replaceRange(text, item, '');
}

function withoutComma(text: string, offset: number): string {
  return text.slice(0, offset) + text.slice(offset).replace(/^,(?:[ \t]+(?=[^\s#/]))?/, '');
}

function endsLine(text: string, offset: number): boolean {
  return NOTHING_MORE.test(text.slice(offset, lineEnd(text, offset)));
}

function commaAfter(text: string, offset: number): number | null {
  const found = UP_TO_COMMA.exec(text.slice(offset));
  return found && offset + found[0].length - 1;
}
