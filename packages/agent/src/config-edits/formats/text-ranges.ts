/** Offsets of the first character and of the one after the last. */
export type Range = readonly [start: number, end: number];

export function replaceRange(text: string, [start, end]: Range, replacement: string): string {
  return text.slice(0, start) + replacement + text.slice(end);
}

export type Replacement = readonly [range: Range, text: string];

/** The ranges are in order and do not overlap. */
export function replaceRanges(text: string, replacements: readonly Replacement[]): string {
  const endBefore = (index: number): number => replacements[index - 1]?.[0][1] ?? 0;
  const parts = replacements.map(([[start], replacement], index) => text.slice(endBefore(index), start) + replacement);
  return parts.join('') + text.slice(endBefore(replacements.length));
}

/** The smallest replacement that turns one text into the other. */
export function differenceOf(before: string, after: string): Replacement {
  const shorter = Math.min(before.length, after.length);
  let [start, tail] = [0, 0];
  for (const step of [4096, 1]) {
    const next = (text: string): string => text.slice(start, start + step);
    while (start + step <= shorter && next(before) === next(after)) start += step;
  }
  for (const step of [4096, 1]) {
    const next = (text: string): string => text.slice(-tail - step, text.length - tail);
    while (start + tail + step <= shorter && next(before) === next(after)) tail += step;
  }
  // Copied, because a slice would keep the whole text in memory.
  return [[start, before.length - tail], structuredClone(after.slice(start, after.length - tail))];
}

/** The line break that the text uses. */
export function lineBreakOf(text: string): string {
  return /\r?\n/.exec(text)?.[0] ?? '\n';
}

export function lineStart(text: string, offset: number): number {
  return offset === 0 ? 0 : text.lastIndexOf('\n', offset - 1) + 1;
}

/** The offset of the line's break, or the end of the text. */
export function lineEnd(text: string, offset: number): number {
  const found = text.indexOf('\n', offset);
  if (found === -1) return text.length;
  return found > offset && text[found - 1] === '\r' ? found - 1 : found;
}

export function nextLineStart(text: string, offset: number): number {
  return text.indexOf('\n', offset) + 1 || text.length;
}

export function lineNumber(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}

/** The whitespace before an offset; null if something else precedes it on its line. */
export function indentAt(text: string, offset: number): string | null {
  const before = text.slice(lineStart(text, offset), offset);
  return before.trim() === '' ? before : null;
}

/** Adds lines below the line of `offset`. A text without a final line break stays without one. */
export function addLinesAfter(text: string, offset: number, lines: readonly string[]): string {
  const end = lineEnd(text, offset);
  return replaceRange(text, [end, end], lines.map((line) => lineBreakOf(text) + line).join(''));
}

export function prependLines(text: string, lines: readonly string[]): string {
  return lines.map((line) => line + lineBreakOf(text)).join('') + text;
}

export function appendLines(text: string, lines: readonly string[]): string {
  if (text !== '' && !text.endsWith('\n')) return addLinesAfter(text, text.length, lines);
  return text + lines.map((line) => line + lineBreakOf(text)).join('');
}

/** Removes the whole lines that the ranges touch. The ranges are in order and share no line. */
export function removeLines(text: string, ranges: readonly Range[]): string {
  const lines = ranges.map(([start, end]): Replacement => [[lineStart(text, start), nextLineStart(text, end)], '']);
  const rest = replaceRanges(text, lines);
  return text.endsWith('\n') ? rest : rest.replace(/\r?\n$/, '');
}
