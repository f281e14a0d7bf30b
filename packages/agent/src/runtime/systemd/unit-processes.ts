import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '../../errors/agent-error.ts';
import { type ProcessIdentity, readProcess } from '../../host/process-table.ts';
import { NOT_THERE } from '../../host/read-if-there.ts';

/** Where the tree of control groups may be mounted: unified, hybrid, and the named hierarchy of cgroup v1. */
const CGROUP_ROOTS = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified', '/sys/fs/cgroup/systemd'];

/** The live processes of a unit's control group and of the groups below it, the main one first. */
export async function processesOf(controlGroup: string, mainPid: number | null): Promise<ProcessIdentity[]> {
  if (controlGroup === '' || controlGroup === '/') return [];
  const groups = CGROUP_ROOTS.map((root) => pidsBelow(join(root, controlGroup)));
  const pids = [...new Set(groups.flat())].sort((a, b) => Number(b === mainPid) - Number(a === mainPid));
  const entries = await Promise.all(pids.map(readProcess));
  return entries.flatMap((entry) => (entry && !entry.zombie ? [{ pid: entry.pid, startedAt: entry.startedAt }] : []));
}

/** Synchronous, because the kernel answers from memory and the thread pool would only add to the downtime. */
function pidsBelow(folder: string): number[] {
  try {
    if (statSync(folder, { throwIfNoEntry: false }) === undefined) return []; // far cheaper than the error
    const pids = readFileSync(join(folder, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number);
    const entries = readdirSync(folder, { withFileTypes: true });
    const below = entries.filter((entry) => entry.isDirectory()).map((entry) => pidsBelow(join(folder, entry.name)));
    return pids.concat(...below);
  } catch (error) {
    if (['ENODEV', ...NOT_THERE].includes(errnoOf(error) ?? '')) return []; // a cgroup is removed when its last process exits
    throw error;
  }
}
