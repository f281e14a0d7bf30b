import { diffArrays, structuredPatch } from 'diff';

/** Added plus removed lines. The cost of finding the shortest diff grows with the square of this number. */
const MAX_CHANGED_LINES = 2000;
const MAX_SHOWN_LINES = 200;
const MAX_SHOWN_CHARACTERS = 500;

/** The lines of a unified diff without its file headers; null if the texts differ too much to compare. */
export function unifiedDiff(before: string, after: string, context = 3): string[] | null {
  const patch = structuredPatch('', '', before, after, '', '', { context, maxEditLength: MAX_CHANGED_LINES });
  // An empty range is numbered by the line before it.
  const range = (start: number, count: number) => `${count === 0 ? start - 1 : start},${count}`;
  const lines = patch?.hunks.flatMap((hunk) => [
    `@@ -${range(hunk.oldStart, hunk.oldLines)} +${range(hunk.newStart, hunk.newLines)} @@`,
    ...hunk.lines,
  ]);
  return lines ?? null;
}

/** The added or changed lines of `after`, and where lines were removed: `3-4, 10, after 12 (2 gone)`. */
export function changedLines(before: string, after: string): string {
  const [old, now] = [linesOf(before), linesOf(after)];
  const changes = diffArrays(old, now, { maxEditLength: MAX_CHANGED_LINES });
  if (changes === undefined) return `1-${now.length}`;
  let line = 0;
  const places = changes.flatMap(({ added, removed, count }, index) => {
    if (removed) return changes[index + 1]?.added ? [] : [`after ${line} (${count} gone)`];
    line += count;
    if (!added) return [];
    return [count === 1 ? `${line}` : `${line - count + 1}-${line}`];
  });
  return places.join(', ');
}

/** As much of a diff as is worth sending and reading. */
export function shortened(diff: readonly string[]): string[] {
  const lines = diff.slice(0, MAX_SHOWN_LINES).map((line) => line.slice(0, MAX_SHOWN_CHARACTERS));
  return diff.length > MAX_SHOWN_LINES ? [...lines, `… ${diff.length - MAX_SHOWN_LINES} more lines`] : lines;
}

function linesOf(text: string): string[] {
  return text.match(/[^\n]*\n|[^\n]+/g) ?? [];
}
