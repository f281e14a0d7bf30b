import { stat } from 'node:fs/promises';
import type { EntryData, ParseEvent } from 'tar';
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

/** Reads on only as fast as the visitor does. */
export async function walkTar(
  archive: ArchiveToRead,
  tar: AsyncIterable<Uint8Array>,
  visit: EntryVisitor,
): Promise<void> {
  const { path, url, signal } = archive;
  const limits = new ArchiveLimits(url, (await stat(path)).size);
  const events = parse(tar, limits, signal);
  for await (const event of events) {
    if (event.type !== 'entry') continue;
    const { entry } = event;
    if (leavesFolder(entry.path)) throw archiveRefused(url, `"${entry.path}" points outside the archive`);
    // The parser skips types that it does not know and does not expand sparse files, so the release would lack them.
    if (entry.ignore || entry.type === 'SparseFile') throw archiveRefused(url, `"${entry.path}" is a ${entry.type}`);
    const visited = entryOf(entry, events);
    limits.admit(visited);
    await visit(visited);
  }
}

/** Reads past the last entry, because a decompressor reports a wrong checksum only at the end. */
async function* parse(
  tar: AsyncIterable<Uint8Array>,
  limits: ArchiveLimits,
  signal: AbortSignal,
): AsyncGenerator<ParseEvent> {
  const { Parser } = await import('tar'); // loaded on demand, to keep the agent's memory low
  const parser = new Parser({ strict: true });
  function* parsed(): Generator<ParseEvent> {
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      signal.throwIfAborted();
      yield event;
    }
  }
  let bytes = 0;
  for await (const chunk of tar) {
    signal.throwIfAborted();
    bytes += chunk.length;
    limits.checkBytes(bytes);
    noteProgress();
    parser.push(chunk);
    yield* parsed();
  }
  parser.end();
  yield* parsed();
}

function entryOf(entry: EntryData, events: AsyncIterator<ParseEvent>): ArchiveEntry {
  return {
    name: entryName(entry.path),
    type: TYPES[entry.type] ?? 'other',
    description: `a ${entry.type}${entry.linkpath ? ` to "${entry.linkpath}"` : ''}`,
    sizeBytes: entry.size,
    mode: entry.mode ?? null,
    target: async () => entry.linkpath ?? '',
    content: async () => bodyOf(events),
  };
}

async function* bodyOf(events: AsyncIterator<ParseEvent>): AsyncGenerator<Uint8Array> {
  for (let next = await events.next(); next.value?.type === 'body'; next = await events.next()) yield next.value.data;
}
