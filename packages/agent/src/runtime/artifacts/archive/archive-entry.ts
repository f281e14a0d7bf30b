import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { AgentError, errnoOf } from '../../../errors/agent-error.ts';
import { writeWhole } from '../../../host/part-file.ts';
import { noteProgress } from '../../../host/work-progress.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';

/** An archive on the disk. */
export interface ArchiveToRead {
  readonly path: string;
  /** For messages. */
  readonly url: string;
  readonly signal: AbortSignal;
}

/** One entry of a tar or zip archive. Its name never leads outside the archive. */
export interface ArchiveEntry {
  /** Without a leading "./" or a trailing "/"; empty for the archive's own directory. */
  readonly name: string;
  readonly type: 'file' | 'directory' | 'symlink' | 'hardlink' | 'other';
  /** What the entry is, for a message about one that is not a regular file. */
  readonly description: string;
  readonly sizeBytes: number;
  /** Null if the archive stores no Unix modes, as zips from Windows and Java do. */
  readonly mode: number | null;
  /** Where a link points. */
  readonly target: () => Promise<string>;
  /** May be read once, before the visitor resolves. */
  readonly content: () => Promise<AsyncIterable<Uint8Array>>;
}

/** Called for one entry at a time, in the archive's order. */
export type EntryVisitor = (entry: ArchiveEntry) => Promise<void>;

/** The error for a rejected archive; `why` names the problem and the fix. */
export function archiveRefused(url: string, why: string, cause?: unknown): RuntimeError {
  return new RuntimeError('archive_refused', `${url} is refused: ${why}`, cause === undefined ? undefined : { cause });
}

const DECOMPRESSOR_ERRORS = [
  [
    /error code 6$/,
    'its xz options are not supported: install the package xz-utils, or pack it with `xz --check=crc64` and no filter',
  ],
  [/error code 4$/, 'its xz dictionary exceeds 64 MiB, the limit without the xz program: install the package xz-utils'],
  [/memory usage limit|too much memory/i, 'its dictionary exceeds the limit of 1 GiB: pack it with a smaller one'],
] as const;

/** Translates the archive libraries' errors for operators. Agent errors and disk errors pass through. */
export function explainArchiveError(error: unknown, url: string, signal: AbortSignal): unknown {
  if (signal.aborted || error instanceof AgentError || !(error instanceof Error) || errnoOf(error) !== null)
    return error;
  const [, path] = /^(?:invalid relative path|absolute path): (.*)$/s.exec(error.message) ?? [];
  if (path !== undefined) return archiveRefused(url, `"${path}" points outside the archive`, error);
  const [, why] = DECOMPRESSOR_ERRORS.find(([pattern]) => pattern.test(error.message)) ?? [];
  const damaged = `it can't be read (${error.message}): the archive is damaged or in another format`;
  return archiveRefused(url, why ?? damaged, error);
}

/** The error for an archive without the manifest's member. It lists some of the files that the archive has. */
export function memberMissing(url: string, member: string, files: readonly string[]): RuntimeError {
  const known = files.length === 0 ? 'it contains no files' : `it contains ${files.slice(0, 8).join(', ')}`;
  return new RuntimeError(
    'member_missing',
    `${url} has no file "${member}": ${known}; correct "member" in the manifest`,
  );
}

/** An entry's name as manifests write it, without the "./" that `tar -C dir .` adds, or a trailing "/". */
export function entryName(path: string): string {
  return path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/');
}

/** An archive with such a path is probably malicious, so it is refused even if that entry is not needed. */
export function leavesFolder(path: string): boolean {
  return path.startsWith('/') || /^[A-Za-z]:/.test(path) || path.split(/[/\\]/).includes('..');
}

/** @throws RuntimeError `archive_refused` unless the entry is a regular file */
export function requireRegularFile(url: string, { name, type, description }: ArchiveEntry): void {
  if (type !== 'file') {
    throw archiveRefused(url, `"${name}" is ${description}, not a regular file: name the file itself`);
  }
}

/**
 * Reads a member, up to the size that the archive declares, and writes it to `file` if one is given.
 * @returns `sha256:<hex>` of the member
 */
export async function readMember(
  { url, signal }: ArchiveToRead,
  { name, sizeBytes, content }: ArchiveEntry,
  file: FileHandle | null,
): Promise<string> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of await content()) {
    signal.throwIfAborted();
    if (bytes + chunk.length > sizeBytes) {
      throw archiveRefused(url, `"${name}" is longer than the ${sizeBytes} bytes that the archive declares`);
    }
    if (file !== null) await writeWhole(file, chunk, bytes);
    hash.update(chunk);
    bytes += chunk.length;
    noteProgress();
  }
  if (bytes !== sizeBytes) throw archiveRefused(url, `"${name}" ends after ${bytes} of ${sizeBytes} bytes`);
  return `sha256:${hash.digest('hex')}`;
}
