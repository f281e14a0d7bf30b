import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { orNullOn } from '../errors/agent-error.ts';

/** Identifies a process uniquely: a pid can be reused, but not with the same start time. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks since boot, /proc/<pid>/stat field 22. */
  readonly startedAt: number;
}

export interface ProcessEntry extends ProcessIdentity {
  /** Exited but not yet reaped. The agent treats it as dead. */
  readonly zombie: boolean;
  readonly parentPid: number;
}

/** Ticks of /proc/<pid>/stat in a second (USER_HZ: 100 on every Linux platform that Node runs on). */
const TICKS_PER_SECOND = 100;
/** How a read in /proc fails when the process has exited. */
const GONE = ['ENOENT', 'ESRCH'];
/** Also when it belongs to a user whose processes the agent may not inspect. */
export const GONE_OR_FOREIGN = [...GONE, 'EACCES', 'EPERM'];

/**
 * Reads a process from /proc; null if there is none. The read is synchronous, because the kernel answers from memory
 * and the thread pool would only add to the downtime.
 */
export async function readProcess(pid: number): Promise<ProcessEntry | null> {
  const stat = readProcFile(`/proc/${pid}/stat`);
  if (stat === null) return null;
  // The name in parentheses may itself contain spaces and parentheses, so count from the last one.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state] = fields;
  return {
    pid,
    startedAt: Number(fields[19]),
    parentPid: Number(fields[1]),
    zombie: state === 'Z' || state === 'X',
  };
}

/** Whether both name one process. */
export function isSameProcess(one: ProcessIdentity, other: ProcessIdentity): boolean {
  return one.pid === other.pid && one.startedAt === other.startedAt;
}

/** Whether this exact process is alive. A zombie or a new process with the same pid does not count. */
export async function isAlive(process: ProcessIdentity): Promise<boolean> {
  const entry = await readProcess(process.pid);
  return entry !== null && !entry.zombie && entry.startedAt === process.startedAt;
}

/** Its arguments, separated by NUL; null when it has gone. */
export function commandLineOf(pid: number): string | null {
  return readProcFile(`/proc/${pid}/cmdline`);
}

/** Path that the process was started from, even when another file has that name by now; null when it has gone. */
export async function executableOf(pid: number): Promise<string | null> {
  return orNullOn(GONE, () => readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, ''));
}

/** Milliseconds that a process has been running. */
export async function ageMs(process: ProcessIdentity): Promise<number> {
  const uptime = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
  return Math.max(0, (uptime - process.startedAt / TICKS_PER_SECOND) * 1000);
}

/** Children are listed per thread. A launcher has few threads, and a node can have thousands. */
const THREADS_SEARCHED = 64;
const PROCESSES_COUNTED = 32;

/**
 * The resident memory of a process and its descendants in bytes, since a main process may be only a script or Cosmovisor.
 * Null when it has gone.
 */
export async function residentBytes(pid: number): Promise<number | null> {
  let kibibytes = 0;
  for (const member of familyOf(pid)) {
    kibibytes += Number(/^VmRSS:\s*(\d+)/m.exec(readProcFile(`/proc/${member}/status`) ?? '')?.[1] ?? 0);
  }
  return kibibytes === 0 ? null : kibibytes * 1024;
}

/** How long a thread has run, and how long it has waited for a processor. Both are 0 when it has gone. */
export function schedulerTimes(thread: number | string | undefined): { ranMs: number; waitedMs: number } {
  const stat = orNullOn(GONE_OR_FOREIGN, () => readFileSync(`/proc/${thread}/schedstat`, 'utf8'));
  const [ran = 0, waited = 0] = stat?.split(' ').map(Number) ?? [];
  return { ranMs: ran / 1e6, waitedMs: waited / 1e6 };
}

/** The longest that any thread of a process or of its descendants has waited for a processor. */
export function cpuWaitMs(pid: number): number {
  return Math.max(0, ...[...familyOf(pid)].flatMap(threadsOf).map((thread) => schedulerTimes(thread).waitedMs));
}

/** Those of a process and its descendants that have several threads, as every client does and no shell. */
export function threadedProcesses(pid: number): number[] {
  return [...familyOf(pid)].filter((one) => threadsOf(one).length > 1);
}

/** Whether the process is one of these, or a descendant of one. */
export async function descendsFrom(pid: number, ancestors: readonly unknown[]): Promise<boolean> {
  return ancestors.includes(pid) || (pid > 1 && descendsFrom((await readProcess(pid))?.parentPid ?? 0, ancestors));
}

function familyOf(pid: number): Set<number> {
  const family = new Set([pid]);
  for (const member of family) {
    for (const child of childrenOf(member)) if (family.size < PROCESSES_COUNTED) family.add(child);
  }
  return family;
}

function threadsOf(pid: number): string[] {
  return (orNullOn(GONE, () => readdirSync(`/proc/${pid}/task`)) ?? []).slice(0, THREADS_SEARCHED);
}

function childrenOf(pid: number): number[] {
  return threadsOf(pid)
    .flatMap((thread) => readProcFile(`/proc/${pid}/task/${thread}/children`)?.match(/\d+/g) ?? [])
    .map(Number);
}

/** Changes with every boot of the host. */
export async function bootId(): Promise<string> {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}

function readProcFile(path: string): string | null {
  return orNullOn(GONE, () => readFileSync(path, 'utf8'));
}

export function allPids(): number[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? Number(name) : []));
}

export async function stillAlive(processes: readonly ProcessIdentity[]): Promise<ProcessIdentity[]> {
  const alive = await Promise.all(processes.map(isAlive));
  return processes.filter((_, index) => alive[index]);
}

/** It is no error if the process has just exited. A negative pid names a process group. */
export function sendSignal(pid: number, signal: NodeJS.Signals | number): void {
  orNullOn(['ESRCH'], () => process.kill(pid, signal));
}
