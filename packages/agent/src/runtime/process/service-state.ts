import { ageMs, executableOf, type ProcessIdentity } from '../../host/process-table.ts';
import type { RuntimeStatus } from '../contract/runtime-adapter.ts';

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
