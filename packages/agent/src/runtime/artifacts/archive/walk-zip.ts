import { text } from 'node:stream/consumers';
import type { Entry, ZipFile } from 'yauzl';
import {
  type ArchiveEntry,
  type ArchiveToRead,
  archiveRefused,
  type EntryVisitor,
  entryName,
} from './archive-entry.ts';
import { ArchiveLimits } from './archive-limits.ts';

const STORED = 0;
const DEFLATED = 8;
const MADE_BY_UNIX = 3;
const FILE_TYPE = 0o170000;
const TYPES = new Map<number, ArchiveEntry['type']>([
  [0, 'file'],
  [0o100000, 'file'],
  [0o040000, 'directory'],
  [0o120000, 'symlink'],
]);
const MAX_LINK_BYTES = 4096;

export async function walkZip({ path, url, signal }: ArchiveToRead, visit: EntryVisitor): Promise<void> {
  const { openPromise } = await import('yauzl'); // loaded on demand, to keep the agent's memory low
  const zip = await openPromise(path, { autoClose: false });
  try {
    const limits = new ArchiveLimits(url, zip.fileSize);
    limits.checkEntries(zip.entryCount);
    // A zip lists its entries, so one past a limit is refused before anything is written.
    const entries: ArchiveEntry[] = [];
    for await (const listed of zip.eachEntry()) {
      signal.throwIfAborted();
      const entry = entryOf(zip, listed, url);
      limits.admit(entry);
      entries.push(entry);
    }
    for (const entry of entries) {
      signal.throwIfAborted();
      await visit(entry);
    }
  } finally {
    zip.close();
  }
}

function entryOf(zip: ZipFile, entry: Entry, url: string): ArchiveEntry {
  const name = entryName(entry.fileName);
  const mode = entry.versionMadeBy >>> 8 === MADE_BY_UNIX ? entry.externalFileAttributes >>> 16 : 0;
  const type = entry.fileName.endsWith('/') ? 'directory' : (TYPES.get(mode & FILE_TYPE) ?? 'other');
  const content = async () => {
    if (entry.isEncrypted()) throw archiveRefused(url, `"${name}" is encrypted: publish it without a password`);
    if (entry.compressionMethod !== STORED && entry.compressionMethod !== DEFLATED) {
      throw archiveRefused(url, `"${name}" is compressed by method ${entry.compressionMethod}: use deflate or store`);
    }
    return zip.openReadStreamPromise(entry);
  };
  return {
    name,
    type: type === 'symlink' && entry.uncompressedSize > MAX_LINK_BYTES ? 'other' : type,
    description: type === 'directory' ? 'a directory' : 'a link or a device',
    sizeBytes: entry.uncompressedSize,
    mode: mode === 0 ? null : mode & 0o7777,
    target: async () => text(await content()),
    content,
  };
}
