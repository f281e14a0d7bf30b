import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { writeWhole } from '../../../host/part-file.ts';
import { type ArchiveEntry, type ArchiveToRead, archiveRefused } from './archive-entry.ts';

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
  }
  if (bytes !== sizeBytes) throw archiveRefused(url, `"${name}" ends after ${bytes} of ${sizeBytes} bytes`);
  return `sha256:${hash.digest('hex')}`;
}
