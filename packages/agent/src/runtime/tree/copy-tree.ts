import { chmod, lchown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '../../host/atomic-file.ts';
import { type FileHashes, hashFileIfThere } from '../../host/file-hash.ts';
import { requireFreeSpace } from '../../host/free-space.ts';
import { HostError } from '../../host/host-error.ts';
import { ancestorsOf } from '../../host/resolve-links.ts';
import { callProgram } from '../../host/run-command.ts';
import { noteProgress } from '../../host/work-progress.ts';
import { contentOf, entryOnDisk, lstatIfThere, type TreeEntry } from './tree-entry.ts';

const PATHS_PER_CALL = 200;
const SYNCS_AT_ONCE = 4;
const COPY = ['--no-dereference', '--preserve=mode,ownership,timestamps,xattr', '--reflink=auto', '--parents'];

/**
 * Copies the listed entries with their owners, modes, times and extended attributes. The caller calls `syncTree`.
 * @throws HostError `disk_full`, `backup_failed`
 */
export async function copyTree(
  from: string,
  to: string,
  entries: readonly Pick<TreeEntry, 'path' | 'type'>[],
  signal: AbortSignal,
): Promise<void> {
  const files = entries.filter(({ type }) => type !== 'directory').map(({ path }) => path);
  const bytes = files.reduce((sum, path) => sum + (lstatIfThere(join(from, path))?.size ?? 0), 0);
  await requireFreeSpace(to, bytes, entries.length);
  for (const path of directoriesOf(entries)) {
    await mkdir(join(to, path), { recursive: true });
    const like = lstatIfThere(join(from, path));
    if (like?.isDirectory()) await setOwnerAndMode(join(to, path), like, like.mode & 0o7777);
  }
  for (let at = 0; at < files.length; at += PATHS_PER_CALL) {
    const args = [...COPY, `--target-directory=${to}`, '--', ...files.slice(at, at + PATHS_PER_CALL)];
    const { code, stderr } = await callProgram('cp', args, signal, { cwd: from });
    if (code === 0) continue;
    const why = stderr.trim().split('\n')[0];
    throw new HostError(
      /No space left/.test(stderr) ? 'disk_full' : 'backup_failed',
      `could not copy ${from} to ${to}: ${why}`,
    );
  }
}

/**
 * An agent that is not root cannot give files away, and its nodes run as its own user anyway.
 * @param mode null for a symlink
 */
export async function setOwnerAndMode(
  path: string,
  { uid, gid }: { readonly uid: number; readonly gid: number },
  mode: number | null,
): Promise<void> {
  if (process.getuid?.() === 0) await lchown(path, uid, gid);
  if (mode !== null) await chmod(path, mode);
}

/** Flushes the entries and their directories to disk. */
export async function syncTree(root: string, entries: readonly TreeEntry[]): Promise<void> {
  const paths = [...entries.filter(({ type }) => type === 'file').map(({ path }) => path), ...directoriesOf(entries)];
  const work = async () => {
    for (let path = paths.pop(); path !== undefined; path = paths.pop()) {
      await syncFolder(join(root, path));
      noteProgress();
    }
  };
  await Promise.all(Array.from({ length: SYNCS_AT_ONCE }, work));
}

/** The first entry that differs from the disk; null if none does. Files are read again, and their hashes cached. */
export async function firstDamaged(
  root: string,
  entries: readonly TreeEntry[],
  hashes: FileHashes,
  signal: AbortSignal,
): Promise<string | null> {
  for (const entry of entries) {
    signal.throwIfAborted();
    const path = join(root, entry.path);
    if (entry.type === 'file' && lstatIfThere(path)?.isFile()) {
      if ((await hashFileIfThere(path)) !== entry.checksum) return path;
      await hashes.learn(path, entry.checksum);
    } else if (contentOf(await entryOnDisk(root, entry.path, hashes)) !== contentOf(entry)) return path;
  }
  return null;
}

/** The root, the listed directories and those above any entry, outermost first. */
export function directoriesOf(entries: readonly Pick<TreeEntry, 'path' | 'type'>[]): string[] {
  const paths = entries.flatMap(({ path, type }) => [...ancestorsOf(path), ...(type === 'directory' ? [path] : [])]);
  return ['', ...new Set(paths)].sort((a, b) => a.length - b.length);
}
