import { fstatSync, realpathSync, statSync } from 'node:fs';
import { type FileHandle, open, rename, rm, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { nullOn, orNullOn } from '../errors/agent-error.ts';
import { copyAttributes } from './extended-attributes.ts';
import { explainingHostErrors, HostError, isDiskFull } from './host-error.ts';
import { linkTextOf, withFile } from './read-if-there.ts';
import { takeSpare } from './reserve-access.ts';

/** The attributes that a replaced file keeps. `mtimeMs` is set only when a backup is restored. */
export interface FileAttributes {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeMs?: number;
}

// Lookups here are synchronous: while a node is down, each trip through the thread pool adds to the downtime.

/** The mode of a new file (spec "Systemd Adapter"). */
const NEW_FILE_MODE = 0o644;

/**
 * Replaces or creates a file atomically, even across a power loss: it writes a temporary file, sets owner and mode,
 * fsyncs, renames, and fsyncs the directory. A symlink is followed, never replaced. During a rollback on a full
 * disk, the temporary file comes from the reserve.
 * @param attributes the owner and mode to set, by default those of the replaced file; `all_of_replaced` also keeps its
 *   ACL and extended attributes
 */
export async function replaceFile(
  path: string,
  content: Uint8Array | string,
  attributes?: FileAttributes | 'all_of_replaced',
): Promise<void> {
  await explainingHostErrors(`write ${path}`, async () => {
    const target = await followLinks(path);
    const given = typeof attributes === 'object' ? attributes : null;
    const old = given === null ? await attributesOf(target) : null;
    const temp = tempBeside(target);
    const bytes = Buffer.byteLength(content);
    const fill = async (file: FileHandle, isSpare = false) => {
      await file.writeFile(content);
      if (isSpare) await file.truncate(bytes);
      if (attributes === 'all_of_replaced' && old !== null) await copyAttributes(target, temp);
      else await applyAttributes(file, given ?? old ?? { mode: NEW_FILE_MODE });
      await file.sync();
    };
    try {
      try {
        await withFile(openNew(temp), fill);
      } catch (error) {
        if (!isDiskFull(error) || !(await takeSpare(temp, bytes))) throw error;
        await withFile(open(temp, 'r+'), (spare) => fill(spare, true));
      }
      await renameDurably(temp, target);
    } catch (error) {
      await rm(temp, { force: true });
      throw error;
    }
  });
}

/** Replaces a file of this name that a crash left behind. */
async function openNew(temp: string): Promise<FileHandle> {
  const file = await open(temp, 'wx', 0o600).catch(nullOn('EEXIST'));
  if (file !== null) return file;
  await rm(temp, { force: true });
  return open(temp, 'wx', 0o600);
}

/** Owner, group, permission bits and time of a file; null when it isn't there. */
export async function attributesOf(path: string): Promise<Required<FileAttributes> | null> {
  const stats = orNullOn(['ENOENT'], () => statSync(path));
  return stats && { mode: stats.mode & 0o7777, uid: stats.uid, gid: stats.gid, mtimeMs: stats.mtimeMs };
}

/** Sets the owner first, because changing it clears the setuid bits, then the mode and times. */
export async function applyAttributes(
  file: FileHandle,
  wanted: Partial<FileAttributes> & Pick<FileAttributes, 'mode'>,
): Promise<void> {
  const now = fstatSync(file.fd);
  const uid = wanted.uid ?? now.uid;
  const gid = wanted.gid ?? now.gid;
  const changesOwner = uid !== now.uid || gid !== now.gid;
  if (changesOwner) await file.chown(uid, gid);
  if (changesOwner || wanted.mode !== (now.mode & 0o7777)) await file.chmod(wanted.mode);
  if (wanted.mtimeMs !== undefined) await file.utimes(now.atimeMs / 1000, wanted.mtimeMs / 1000);
}

/** Renames within one directory, durably across a power loss. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncFolder(dirname(to));
}

/** Removes a file if it exists, durably across a power loss. */
export async function removeDurably(path: string): Promise<void> {
  await rm(path, { force: true });
  await syncFolder(dirname(path));
}

/** Removes a directory if it exists and is empty. */
export async function removeFolderIfEmpty(folder: string): Promise<void> {
  await rmdir(folder).catch(nullOn('ENOTEMPTY', 'EEXIST', 'ENOENT'));
}

/** Flushes a directory's entries to disk. */
export async function syncFolder(folder: string): Promise<void> {
  await withFile(open(folder, 'r'), (handle) => handle.sync());
}

/** The temporary path for replacing `path`. The name is fixed, so that a crash's leftover is found and removed. */
export function tempBeside(path: string): string {
  return join(dirname(path), `.${basename(path)}.hoodcloud-tmp`);
}

/** Resolves symlinks. A path that doesn't exist yet is returned unchanged. */
export async function followLinks(path: string): Promise<string> {
  const target = orNullOn(['ENOENT'], () => realpathSync.native(path));
  if (target !== null || (await linkTextOf(path)) === null) return target ?? path;
  throw new HostError('dangling_link', `${path} is a dangling symlink: fix or remove it`);
}

/** The agent's own user and group. */
export function ownIds(): { uid: number; gid: number } {
  return { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
}
