import type { ConfigFormat, KeyPath } from '@hoodcloud/domain/config/config-key';
import { applyPatch, structuredPatch } from 'diff';
import { AgentError } from '../errors/agent-error.ts';
import { ConfigDocument } from './formats/config-document.ts';

/** One write of a file, with what is needed to revert it. */
export interface FileChange {
  readonly path: string;
  /** Null: the file does not exist. */
  readonly before: Buffer | null;
  readonly after: Buffer | null;
  /** Absent if the file was not edited by key. */
  readonly edited?: { readonly format: ConfigFormat; readonly keys: readonly KeyPath[] };
}

export function isSameContent(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : Buffer.compare(one, other) === 0;
}

/**
 * The content that reverts a change: the earlier bytes if nobody has touched the file since, and otherwise the current
 * content with the earlier values of the edited keys or lines. Undefined if the later edits cannot be kept.
 */
export async function revertedContent(change: FileChange, current: Buffer | null): Promise<Buffer | null | undefined> {
  const { path, before, after, edited } = change;
  if (isSameContent(current, after) || isSameContent(current, before)) return before;
  if (current === null) return undefined;
  if (edited === undefined) return withLinesReverted(change, current);
  try {
    const parse = (content: Buffer | null) => ConfigDocument.parse(path, edited.format, content ?? Buffer.alloc(0));
    const [old, now] = [await parse(before), await parse(current)];
    return now.edit(edited.keys.map((key) => ({ path: key, value: old.get(key), isExact: true }))).content;
  } catch (error) {
    if (error instanceof AgentError && error.code === 'config_edit_refused') return undefined;
    throw error;
  }
}

function withLinesReverted({ before, after }: FileChange, current: Buffer): Buffer | undefined {
  const text = (content: Buffer | null) => content?.toString('latin1') ?? '';
  const reverted = applyPatch(
    text(current),
    structuredPatch('', '', text(after), text(before), '', '', { context: 0 }),
  );
  return reverted === false ? undefined : Buffer.from(reverted, 'latin1');
}
