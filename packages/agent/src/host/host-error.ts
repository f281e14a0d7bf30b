import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { AgentError, errnoOf } from '../errors/agent-error.ts';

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
