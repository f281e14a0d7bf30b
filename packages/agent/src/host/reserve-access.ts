import { AsyncLocalStorage } from 'node:async_hooks';
import { lstatSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';
import { checksumOf } from './file-hash.ts';
import { namesInFolder } from './read-if-there.ts';

/**
 * The directories of the `DiskReserve` that the current work may use. It is ambient, because any write below a rollback
 * may need it, and no write of another component or of a heartbeat may use it up.
 */
const directories = new AsyncLocalStorage<readonly string[]>();

/** Runs `work`, whose writes fall back on the reserve in these directories when the disk is full. */
export function withReserveIn<T>(reserve: readonly string[], work: () => Promise<T>): Promise<T> {
  return directories.run(reserve, work);
}

export function spareName(bytes: number, serial: number): string {
  return `spare-${bytes}-${serial}`;
}

/** The name in a reserve of what is kept for a path. */
export function keptName(path: string): string {
  return `kept-${checksumOf(path).slice(-16)}`;
}

/**
 * Renames the smallest spare file of at least this size to `to`, where it is then overwritten. Its blocks and its inode
 * are never free in between, so no other process can take them.
 * @returns false if there is none on the mount of `to`
 */
export async function takeSpare(to: string, bytes: number): Promise<boolean> {
  const sizeOf = (name: string) => Number(/^spare-(\d+)-/.exec(name)?.[1] ?? -1);
  for (const directory of directories.getStore() ?? []) {
    const fitting = (await namesInFolder(directory)).filter((name) => sizeOf(name) >= bytes);
    for (const name of fitting.sort((a, b) => sizeOf(a) - sizeOf(b))) {
      try {
        await rename(join(directory, name), to);
        return true;
      } catch (error) {
        if (errnoOf(error) === 'EXDEV') break;
        if (errnoOf(error) !== 'ENOENT') throw error; // a concurrent write took it
      }
    }
  }
  return false;
}

/** What the reserve keeps for a path, on the same mount; null if nothing. The caller must check its content. */
export function keptFor(path: string): string | null {
  const candidates = (directories.getStore() ?? []).map((directory) => join(directory, keptName(path)));
  return candidates.find((kept) => lstatSync(kept, { throwIfNoEntry: false }) !== undefined) ?? null;
}
