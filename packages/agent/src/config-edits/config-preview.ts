import { maskLiterals } from '@hoodcloud/domain/config/secret-masks';
import { shortened, unifiedDiff } from './line-diff.ts';

/** Larger files are too slow to compare. */
export const MAX_COMPARED_BYTES = 512 * 1024;
/** Masking takes time that grows with the square of a line's length. */
const MAX_LINE_CHARACTERS = 2000;

/** What an upgrade would do to one file, for the plan. */
export interface ConfigPreview {
  readonly path: string;
  readonly changed: boolean;
  /** Lines of a unified diff, without file headers and with secrets masked. Empty if there is none to show. */
  readonly diff: readonly string[];
  readonly note?: string;
}

/** Null: the file does not exist. */
interface Comparison {
  readonly path: string;
  readonly before: Uint8Array | null;
  readonly after: Uint8Array | null;
}

/** Shows only the changed lines, because the lines around them may hold secrets that no rule recognizes. */
export function previewOf({ path, before, after }: Comparison): ConfigPreview {
  const [old, next] = [Buffer.from(before ?? []), Buffer.from(after ?? [])];
  if (old.equals(next)) return { path, changed: false, diff: [] };
  const isComparable = [old, next].every((content) => content.length <= MAX_COMPARED_BYTES && !content.includes(0));
  const diff = isComparable ? maskedDiff(displayText(old), displayText(next)) : [];
  if (diff.length > 0) return { path, changed: true, diff: shortened(diff) };
  return { path, changed: true, diff, note: `${path} changes, but its diff cannot be shown` };
}

function maskedDiff(before: string, after: string): string[] {
  const old = maskLiterals(before, null);
  return unifiedDiff(old.text, maskLiterals(after, old.values).text, 0) ?? [];
}

function displayText(content: Buffer): string {
  const lines = new TextDecoder().decode(content).split(/\r?\n/);
  return lines
    .map((line) => (line.length > MAX_LINE_CHARACTERS ? `<line of ${line.length} characters>` : line))
    .join('\n');
}
