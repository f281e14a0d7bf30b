import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { describeError, errnoOf } from '../errors/agent-error.ts';

/** Less than this counts as full. */
const LEAST_FREE = { bytes: 1 << 20, inodes: 16 };

/** Whether blocks, inodes or a quota ran out. Docker, dpkg and cp say so only in their messages. */
export function isDiskFull(error: unknown): boolean {
  const { code, message } = describeError(error);
  return ['disk_full', 'enospc', 'edquot'].includes(code) || /no space left on device|quota exceeded/i.test(message);
}

/** Whether a write failed because its file system is full or read-only. */
export function isDiskTrouble(error: unknown): boolean {
  const { code, message } = describeError(error);
  return isDiskFull(error) || ['read_only', 'erofs'].includes(code) || /read-only file system/i.test(message);
}

/** False if one of the directories is on a file system that is full or read-only. Writes nothing. */
export async function areWritable(folders: readonly string[]): Promise<boolean> {
  return (await Promise.all(folders.map(isWritable))).every(Boolean);
}

async function isWritable(folder: string): Promise<boolean> {
  try {
    await access(folder, constants.W_OK);
    const { bavail, bsize, files, ffree } = await statfs(folder);
    // File systems with dynamic inodes report a total of 0.
    return bavail * bsize >= LEAST_FREE.bytes && (files === 0 || ffree >= LEAST_FREE.inodes);
  } catch (error) {
    return errnoOf(error) !== 'EROFS';
  }
}
