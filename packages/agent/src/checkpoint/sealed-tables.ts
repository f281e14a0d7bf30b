import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { orNullOn } from '../errors/agent-error.ts';
import { NOT_THERE } from '../host/read-if-there.ts';
import { beginningOf } from './scope.ts';

// LevelDB, Pebble and RocksDB share the format of the MANIFEST: a log of edits, cut into blocks. Each part of an edit
// has a header with a checksum, its length and its type.
const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
const PART = { whole: 1, first: 2, last: 4 } as const;
const TAG = { comparator: 1, log: 2, nextFile: 3, previousLog: 9 } as const;
/** The manifest is read during the downtime, and only its last edit matters. */
const TAIL_BLOCKS = [2, 64, 2048] as const;
/** How many of the newest tables are distrusted without a readable manifest. */
const NEWEST_TABLES = 8;

/**
 * The number below which a database never writes to a table again. A stop during a compaction leaves tables whose
 * numbers the manifest has not recorded. The next start hands those out again, and truncates the files.
 */
export function sealedBelow(directory: string, tables: readonly number[], otherNames: readonly string[]): number {
  const manifests = otherNames.filter((name) => /^MANIFEST-\d+$/.test(name));
  const current = otherNames.includes('CURRENT') ? beginningOf(join(directory, 'CURRENT'), 64).trim() : '';
  // Pebble does not keep CURRENT up to date.
  const newest = manifests.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1)).at(-1);
  const name = manifests.includes(current) ? current : newest;
  const next = name === undefined ? null : orNullOn(NOT_THERE, () => nextFileOfManifest(join(directory, name)));
  return next ?? tables.toSorted((a, b) => a - b).at(-NEWEST_TABLES) ?? 0;
}

function nextFileOfManifest(path: string): number | null {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const { size } = fstatSync(file);
    for (const blocks of TAIL_BLOCKS) {
      const start = Math.max(0, Math.ceil(size / BLOCK_BYTES) - blocks) * BLOCK_BYTES;
      const tail = Buffer.alloc(size - start);
      const next = nextFileOfBlocks(tail.subarray(0, readSync(file, tail, 0, tail.length, start)));
      if (next !== null || start === 0) return next;
    }
    return null;
  } finally {
    closeSync(file);
  }
}

/** An edit that was not written to its end does not count, because the database ignores it too. */
function nextFileOfBlocks(bytes: Buffer): number | null {
  let next: number | null = null;
  let begun: number | null = null;
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    let rest = bytes.subarray(start, start + BLOCK_BYTES);
    while (rest.length >= HEADER_BYTES) {
      const [end, type] = [HEADER_BYTES + rest.readUInt16LE(4), rest[6]];
      if (end > rest.length) break;
      if (type === PART.whole || type === PART.first) begun = nextFileOfEdit(rest.subarray(HEADER_BYTES, end));
      if (type === PART.whole || type === PART.last) next = begun ?? next;
      rest = rest.subarray(end);
    }
  }
  return next;
}

/** The number comes before the fields in which the databases differ. */
function nextFileOfEdit(edit: Buffer): number | null {
  let at = 0;
  const varint = (): number | null => {
    for (let value = 0, scale = 1; at < edit.length && scale < 2 ** 53; scale *= 128) {
      const byte = edit.readUInt8(at++);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    return null;
  };
  for (;;) {
    const [tag, value] = [varint(), varint()];
    if (tag === TAG.nextFile || value === null) return value;
    if (tag === TAG.comparator) at += value;
    else if (tag !== TAG.log && tag !== TAG.previousLog) return null;
  }
}
