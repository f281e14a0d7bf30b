import { createHash } from 'node:crypto';
import { closeSync, openSync, read as readWithCallback } from 'node:fs';
import { promisify } from 'node:util';
import { errnoOf } from '../../errors/agent-error.ts';
import {
  ageMs,
  allPids,
  executableOf,
  GONE_OR_FOREIGN,
  type ProcessIdentity,
  readProcess,
} from '../../host/process-table.ts';
import type { RuntimeStatus } from '../contract/runtime-adapter.ts';

const VARIABLE = 'HOODCLOUD_SERVICE';
const read = promisify(readWithCallback);
/** Large enough to read almost any environment in one call. */
const CHUNK_BYTES = 16 * 1024;
/** Concurrent reads, one for each thread of the thread pool. */
const READERS = 4;

/** An environment variable that the node and its descendants inherit. It identifies the service's processes. */
export function serviceMark(folder: string): { readonly [VARIABLE]: string } {
  return { [VARIABLE]: createHash('sha256').update(folder).digest('hex').slice(0, 32) };
}

/**
 * Every running process of the service, found in /proc. This includes one whose supervisor died before recording its
 * pid, and one that left its process group.
 */
export async function processesOfService(folder: string): Promise<ProcessIdentity[]> {
  return processesMarked(`${VARIABLE}=${serviceMark(folder)[VARIABLE]}`);
}

/** The live processes that have `mark`, a `NAME=value`, in their environment. */
export async function processesMarked(mark: string): Promise<ProcessIdentity[]> {
  const pids = allPids();
  const found: ProcessIdentity[] = [];
  const readSome = async () => {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let pid = pids.pop(); pid !== undefined; pid = pids.pop()) {
      const entry = (await isMarked(pid, mark, chunk)) ? await readProcess(pid) : null;
      if (entry !== null && !entry.zombie) found.push(entry);
    }
  };
  await Promise.all(Array.from({ length: READERS }, readSome));
  return found.sort((a, b) => a.pid - b.pid);
}

/** Reads asynchronously, because the read blocks while the process is stuck in the kernel. */
async function isMarked(pid: number, mark: string, chunk: Buffer): Promise<boolean> {
  let fd: number | null = null;
  try {
    fd = openSync(`/proc/${pid}/environ`, 'r');
    let environment = '';
    for (let bytes = CHUNK_BYTES; bytes === CHUNK_BYTES;) {
      bytes = (await read(fd, chunk, 0, CHUNK_BYTES, environment.length)).bytesRead;
      environment += chunk.toString('latin1', 0, bytes);
    }
    return environment.split('\0').includes(mark);
  } catch (error) {
    // It has exited, or belongs to a user who does not run our service.
    if (GONE_OR_FOREIGN.includes(errnoOf(error) ?? '')) return false;
    throw error;
  } finally {
    if (fd !== null) closeSync(fd);
  }
}

/**
 * Maps the state of a supervised service to the adapter's.
 * @param main its main process, if running
 * @param processes all its running processes
 */
export function stateOf(
  wantedRunning: boolean,
  main: ProcessIdentity | null,
  processes: readonly ProcessIdentity[],
): RuntimeStatus['state'] {
  if (main !== null) return wantedRunning ? 'running' : 'stopping';
  if (processes.length > 0) return 'stopping';
  return wantedRunning ? 'waiting_restart' : 'stopped';
}

/** Measures how long a process has run its current executable. An `exec` resets neither its pid nor its age. */
export function executableAge(): (process: ProcessIdentity) => Promise<number> {
  let seen: { pid: number; path: string | null; sinceMs: number } | undefined;
  return async (process) => {
    const [path, age] = await Promise.all([executableOf(process.pid), ageMs(process)]);
    if (seen?.pid !== process.pid) seen = { pid: process.pid, path, sinceMs: 0 };
    else if (seen.path !== path) seen = { pid: process.pid, path, sinceMs: age };
    return age - seen.sinceMs;
  };
}
