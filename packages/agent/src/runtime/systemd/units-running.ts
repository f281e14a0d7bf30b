import { readFile } from 'node:fs/promises';
import { followLinks } from '../../host/atomic-file.ts';
import { allPids, executableOf } from '../../host/process-table.ts';

/** The agent runs the binary itself in trial runs, hooks and supervised processes. */
const AGENTS_OWN = /^hoodcloud-(agent|hook-)/;

/** The services with a process that runs this file, or a file that has since been replaced by it. */
export async function unitsRunning(installPath: string): Promise<string[]> {
  const target = await followLinks(installPath);
  const pids = allPids();
  // A process may exit at any time, or belong to a user whose processes cannot be inspected.
  const units = await Promise.all(pids.map((pid) => unitIfRunning(pid, target).catch(() => null)));
  return [...new Set(units.filter((unit) => unit !== null))].filter((unit) => !AGENTS_OWN.test(unit)).sort();
}

async function unitIfRunning(pid: number, target: string): Promise<string | null> {
  return (await executableOf(pid)) === target ? serviceIn(await readFile(`/proc/${pid}/cgroup`, 'utf8')) : null;
}

/** The innermost unit in /proc/PID/cgroup, if it is a service. Containers and login sessions are scopes. */
export function serviceIn(cgroups: string): string | null {
  // systemd uses one of these two hierarchies, and the other may exist as well.
  const names = (cgroups.match(/^(0:|\d+:name=systemd):.*$/gm) ?? []).flatMap((line) => line.split('/'));
  const unit = names.findLast((name) => /\.(service|scope)$/.test(name));
  return unit?.endsWith('.service') ? unit : null;
}
