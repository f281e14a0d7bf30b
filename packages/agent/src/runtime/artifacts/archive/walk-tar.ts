import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import type { ReadEntry } from 'tar';
import { noteProgress } from '../../../host/work-progress.ts';
import {
  type ArchiveEntry,
  type ArchiveToRead,
  archiveRefused,
  type EntryVisitor,
  entryName,
  leavesFolder,
} from './archive-entry.ts';
import { ArchiveLimits } from './archive-limits.ts';

const TYPES: Readonly<Record<string, ArchiveEntry['type']>> = {
  File: 'file',
  OldFile: 'file',
  ContiguousFile: 'file',
  Directory: 'directory',
  SymbolicLink: 'symlink',
  Link: 'hardlink',
};

/** Feeds the parser with backpressure. No visitor is still running when it settles. */
export async function walkTar(
  archive: ArchiveToRead,
  tar: AsyncIterable<Uint8Array>,
  visit: EntryVisitor,
): Promise<void> {
  const { Parser } = await import('tar'); // loaded on demand, to keep the agent's memory low
  const { path, url } = archive;
  const limits = new ArchiveLimits(url, (await stat(path)).size);
  const failure = new AbortController();
  const signal = AbortSignal.any([archive.signal, failure.signal]);
  const fail = (error: unknown) => failure.abort(error);
  let visits: Promise<void> = Promise.resolve();
  const visitNext = async (entry: ReadEntry) => {
    signal.throwIfAborted();
    if (leavesFolder(entry.path)) throw archiveRefused(url, `"${entry.path}" points outside the archive`);
    const visited = entryOf(entry, signal);
    limits.admit(visited);
    await visit(visited);
    entry.resume();
  };
  const parser = new Parser({
    strict: true,
    onReadEntry: (entry) => {
      visits = visits.then(() => visitNext(entry)).catch(fail);
    },
  });
  parser.on('error', fail);
  let hasEnded = false;
  parser.on('eof', () => {
    hasEnded = true;
  });
  // The parser skips types that it does not know, such as sparse files, and the release would lack them.
  parser.on('ignoredEntry', ({ path, type }: ReadEntry) => fail(archiveRefused(url, `"${path}" is a ${type}`)));
  try {
    let bytes = 0;
    for await (const chunk of tar) {
      signal.throwIfAborted();
      bytes += chunk.length;
      limits.checkBytes(bytes);
      noteProgress();
      // The parser would append whatever follows the last entry to one growing buffer.
      if (hasEnded) continue;
      if (!parser.write(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)))
        await once(parser, 'drain', { signal });
    }
    const ended = once(parser, 'end', { signal });
    parser.end();
    await ended;
  } catch (error) {
    fail(error);
  }
  await visits;
  signal.throwIfAborted();
}

function entryOf(entry: ReadEntry, signal: AbortSignal): ArchiveEntry {
  return {
    name: entryName(entry.path),
    type: TYPES[entry.type] ?? 'other',
    description: `a ${entry.type}${entry.linkpath ? ` to "${entry.linkpath}"` : ''}`,
    sizeBytes: entry.size,
    mode: entry.mode ?? null,
    target: async () => entry.linkpath ?? '',
    content: async () => untilAborted(entry, signal),
  };
}

/** An entry of a damaged archive never ends, so its reader must be woken. */
async function* untilAborted(entry: ReadEntry, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const wake = () => entry.destroy(signal.reason);
  entry.on('error', () => undefined); // thrown below
  signal.throwIfAborted();
  signal.addEventListener('abort', wake);
  try {
    if (entry.size > 0) yield* entry;
  } finally {
    signal.removeEventListener('abort', wake);
  }
  signal.throwIfAborted();
}
