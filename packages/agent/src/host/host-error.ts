import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { AgentError, describeError, errnoOf } from '../errors/agent-error.ts';

/** A path, disk or file system operation failed. */
export class HostError extends AgentError {}

const MEANINGS: Readonly<Record<string, [code: AgentErrorCode, sentence: string]>> = {
  ENOSPC: ['disk_full', 'the disk is full: free some space and try again'],
  EDQUOT: ['disk_full', 'the disk quota is used up: raise it and try again'],
  EROFS: ['read_only', 'the file system is mounted read-only: mount it writable and try again'],
  EACCES: ['permission_denied', 'permission denied: run the agent as a user with access'],
  EPERM: ['permission_denied', 'permission denied: run the agent as a user with access'],
  EIO: ['io_error', 'the disk reported an I/O error: check its health'],
};

/**
 * Runs `work`; a failed system call becomes a `HostError` that says what was being done, to which path, and what to do.
 */
export async function explainingHostErrors<T>(what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const [code, sentence] = MEANINGS[errnoOf(error) ?? ''] ?? [];
    if (code === undefined) throw error;
    throw new HostError(code, `could not ${what}: ${sentence}`, { cause: error });
  }
}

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
