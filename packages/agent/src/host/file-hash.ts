import { createHash } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf, nullOn } from '../errors/agent-error.ts';
import { withFile } from './read-if-there.ts';
import { noteProgress } from './work-progress.ts';

const CHUNK_BYTES = 1 << 20;
/** Enough for several releases of thousands of files. An entry takes about 200 bytes. */
const CACHE_ENTRIES = 60_000;

/** `sha256:<hex>` of bytes. */
export function checksumOf(content: Uint8Array | string): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

/** `sha256:<hex>` of a file, always read from disk. */
export async function hashFile(path: string, signal?: AbortSignal): Promise<string> {
  const hash = createHash('sha256');
  await feedFile(path, hash, signal);
  return `sha256:${hash.digest('hex')}`;
}

/** Passes a whole file to a hash or a signature verifier, which must not keep the chunks. */
export async function feedFile(
  path: string,
  sink: { update(chunk: Buffer): unknown },
  signal?: AbortSignal,
): Promise<void> {
  // One buffer for all chunks: with a stream's new one for each, page faults cost more than the hash.
  const buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  await withFile(open(path), async (file) => {
    for (;;) {
      signal?.throwIfAborted();
      const { bytesRead } = await file.read(buffer);
      if (bytesRead === 0) return;
      sink.update(buffer.subarray(0, bytesRead));
      noteProgress();
    }
  });
}

/** Like `hashFile`; null when there is no such file. */
export async function hashFileIfThere(path: string): Promise<string | null> {
  return hashFile(path).catch(nullOn('ENOENT'));
}

/**
 * Caches file hashes by device, inode, size, and the times of birth and modification.
 *
 * A rename preserves all five, so a binary that was hashed before the stop is not hashed again after the swap or as
 * `/proc/<pid>/exe`. This keeps hashing out of the downtime. Checks for corruption, such as the three-way check of a
 * backup, always read the disk instead.
 */
export class FileHashes {
  readonly #known = new Map<string, string>();

  /** `sha256:<hex>`; null when there is no such file, or the process behind `/proc/<pid>/exe` has gone. */
  async of(path: string): Promise<string | null> {
    try {
      const identity = identityOf(path);
      const known = this.#known.get(identity);
      if (known !== undefined) return known;
      const hash = await hashFile(path);
      if (identityOf(path) === identity) this.#remember(identity, hash);
      return hash;
    } catch (error) {
      return nullOn('ENOENT', 'ESRCH')(error);
    }
  }

  /** The hash of a file that was hashed before; null if it must be read, or is not there. */
  cached(path: string): string | null {
    try {
      return this.#known.get(identityOf(path)) ?? null;
    } catch {
      return null; // `of` reports what is wrong
    }
  }

  /** Stores a hash that was computed while the file was written. */
  async learn(path: string, hash: string): Promise<void> {
    this.#remember(identityOf(path), hash);
  }

  #remember(identity: string, hash: string): void {
    const oldest = this.#known.keys().next();
    if (this.#known.size >= CACHE_ENTRIES && !oldest.done) this.#known.delete(oldest.value);
    this.#known.set(identity, hash);
  }
}

/** Synchronous, because a release's files are looked up by the hundred while the node is down. */
function identityOf(path: string): string {
  const { dev, ino, size, mtimeNs, birthtimeNs, ctimeNs } = statSync(path, { bigint: true });
  // A new file may get a deleted one's inode, and its time from an archive. Not every file system records births.
  return `${dev}:${ino}:${size}:${mtimeNs}:${birthtimeNs || ctimeNs}`;
}

/**
 * A text that changes when any of the files is written, replaced, created or removed, or gets other attributes. It
 * reads no content. Symlinks are followed, and a directory stands only for its own entries.
 */
export function fingerprintOf(paths: readonly string[]): string {
  return paths.map(describe).join('\n');
}

/** The path and, for a directory, everything below it. A missing path stands for itself. */
export function pathsBelow(path: string): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [path];
  const entries = readdirSync(path, { withFileTypes: true });
  return [
    path,
    ...entries.flatMap((entry) => (entry.isDirectory() ? pathsBelow(join(path, entry.name)) : join(path, entry.name))),
  ];
}

function describe(path: string): string {
  try {
    const { dev, ino, size, ctimeNs } = statSync(path, { bigint: true });
    return `${path} ${dev}:${ino} ${size} ${ctimeNs}`;
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return `${path} ${errnoOf(error)}`;
  }
}
