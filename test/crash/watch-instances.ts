import { readdirSync, readFileSync, readlinkSync, renameSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

/**
 * Runs inside a lab host, polls for the processes of one executable and writes what it saw to a file. Two instances at
 * once would double sign.
 * Arguments: the executable's path, and the report file.
 */
export interface WatchReport {
  readonly samples: number;
  /** The most that were seen at once. */
  readonly most: number;
  /** Each time that two were seen: their pids, and when, RFC 3339. */
  readonly doubles: readonly string[];
}

const EVERY_MS = 10;
const REPORT_EVERY_MS = 500;
/** A process that ran something else in this many looks, such as a daemon, is checked only at every 20th. */
const SETTLED_AFTER = 500;

const [, , executable = '', file = ''] = process.argv;
let report = earlierReport();
/** By pid: the looks in a row in which it was no instance. */
let others = new Map<string, number>();

setInterval(look, EVERY_MS);
setInterval(keep, REPORT_EVERY_MS);

function look(): void {
  let living = instances();
  // two that follow one another are both in one pass over /proc, not in two
  if (living.length > 1) living = instances().filter((pid) => living.includes(pid));
  const doubles =
    living.length > 1 ? [...report.doubles, `${living.join(' and ')} at ${new Date().toISOString()}`] : report.doubles;
  report = { samples: report.samples + 1, most: Math.max(report.most, living.length), doubles };
  if (living.length > 1) keep();
}

/** Their children that have not run another program yet are no instances. */
function instances(): string[] {
  const earlier = others;
  others = new Map();
  const pids = readdirSync('/proc').filter((name) => {
    if (!/^\d+$/.test(name)) return false;
    const looks = earlier.get(name) ?? 0;
    if ((looks < SETTLED_AFTER || looks % 20 === 0) && isInstance(name)) return true;
    others.set(name, looks + 1);
    return false;
  });
  if (pids.length < 2) return pids;
  return pids.filter((pid) => !isTrialRun(pid) && !pids.includes(parentOf(pid)));
}

function isInstance(pid: string): boolean {
  const path = tryTo(() => readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, '')) ?? '';
  // By file name, because a release behind a symlink runs from a directory of its own.
  return basename(path) === basename(executable);
}

/**
 * An image's trial run has the service's path too, and only prints its version. An exiting process has no command line.
 */
function isTrialRun(pid: string): boolean {
  const commandLine = tryTo(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? '';
  return commandLine === '' || commandLine.endsWith('\0--version\0');
}

function parentOf(pid: string): string {
  const stat = tryTo(() => readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? '';
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1] ?? '';
}

function keep(): void {
  writeFileSync(`${file}.new`, JSON.stringify(report));
  renameSync(`${file}.new`, file);
}

/** Sums go on after the host has lost its power. */
function earlierReport(): WatchReport {
  const text = tryTo(() => readFileSync(file, 'utf8'));
  return text === null ? { samples: 0, most: 0, doubles: [] } : JSON.parse(text);
}

/** Null when the process, or the file, is not there. */
function tryTo<T>(work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : '';
    if (code === 'ENOENT' || code === 'ESRCH' || code === 'EACCES') return null;
    throw error;
  }
}
