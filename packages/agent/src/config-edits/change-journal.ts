import { basename, dirname, join } from 'node:path';
import type { ConfigFormat, KeyPath } from '@hoodcloud/domain/config/config-key';
import { applyPatch, structuredPatch } from 'diff';
import { AgentError } from '../errors/agent-error.ts';
import { removeDurably } from '../host/atomic-file.ts';
import { HostError } from '../host/host-error.ts';
import { makeListable } from '../host/listable-directory.ts';
import { namesInFolder, readTextIfThere } from '../host/read-if-there.ts';
import { writeJson } from '../host/record-file.ts';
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

/** The files that one attempt changed. It is on disk before the first of them is written. */
export interface Journal {
  /** Components may share a data directory, and with it their backup directory. */
  readonly service: string;
  readonly writtenAtMs: number;
  readonly changes: readonly FileChange[];
}

/** One kind of journal, kept under the same name in the backup of every attempt that has one. */
export class JournalFile<Content extends Journal> {
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  /** @throws HostError `backup_corrupt` */
  async read(backupDir: string): Promise<Content | null> {
    const path = join(backupDir, this.#name);
    const text = await readTextIfThere(path);
    try {
      return text === null
        ? null
        : JSON.parse(text, (_, value) => (value?.base64 === undefined ? value : Buffer.from(value.base64, 'base64')));
    } catch (error) {
      throw new HostError('backup_corrupt', `the backup ${path} is corrupt, so nothing is restored from it`, {
        cause: error,
      });
    }
  }

  /** Only the agent can read it, because configs hold secrets. */
  async write(backupDir: string, journal: Content): Promise<void> {
    const encoded = (content: Buffer | null) => content && { base64: content.toString('base64') };
    const changes = journal.changes.map((one) => ({ ...one, before: encoded(one.before), after: encoded(one.after) }));

    await makeListable(backupDir);
    await writeJson(join(backupDir, this.#name), { ...journal, changes });
  }

  /** Called when its changes have been undone. */
  async remove(backupDir: string): Promise<void> {
    const path = join(backupDir, this.#name);
    if ((await readTextIfThere(path)) !== null) await removeDurably(path);
  }

  /**
   * The journal of an attempt and those of the service's later attempts, newest first. Empty if it has none.
   * @param ownDir the backup of the attempt that asks, which is skipped
   */
  async since(backupDir: string, ownDir: string | null): Promise<Content[]> {
    const first = await this.read(backupDir);
    if (first === null) return [];
    const root = dirname(backupDir);
    const names = (await namesInFolder(root)).filter(
      (name) => name !== basename(backupDir) && join(root, name) !== ownDir,
    );
    // A damaged journal of another attempt must not prevent this rollback.
    const others = await Promise.all(names.map((name) => this.read(join(root, name)).catch(() => null)));
    const later = others.flatMap((one) =>
      one?.service === first.service && one.writtenAtMs > first.writtenAtMs ? [one] : [],
    );
    return [...later.sort((a, b) => b.writtenAtMs - a.writtenAtMs), first];
  }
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
