import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import { programType } from '../../host/file-type.ts';
import {
  allPids,
  descendsFrom,
  executableOf,
  GONE_OR_FOREIGN,
  type ProcessIdentity,
  readProcess,
} from '../../host/process-table.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { interpretsRelease } from './running-release.ts';

/** Backups are inside the data directory, but a process that writes there is not a node. */
const NOT_THE_NODES = '/.upgrade-backup/';
/** Access mode of open(2) in `flags:` of /proc/<pid>/fdinfo, octal: O_RDONLY. */
const READ_ONLY = 0;
const unlessForeign = nullOn(...GONE_OR_FOREIGN);

export interface NodeFiles {
  /** As configured; may be a link. */
  readonly installPath: string;
  readonly dataDir: string;
}

/**
 * Finds instances of a node that run outside its service, such as a manually started binary or a `.bak` copy. To avoid
 * refusing a start by mistake, a process must meet two conditions: it runs the installed binary or one named after it
 * (`node.bak`, `node-v1`), or is an interpreter that runs the release, and it has a file in the data directory open for
 * writing. This excludes a query with the same binary, a backup tool, and a second node with its own data.
 * @param own processes that belong to the service
 */
export async function instancesOutside(files: NodeFiles, own: readonly ProcessIdentity[]): Promise<ProcessIdentity[]> {
  const names = [basename(files.installPath), basename(resolveLinks(files.installPath))];
  const folder = `${resolveLinks(files.dataDir)}/`;
  // A launcher that cannot be read may be a script, whose interpreter must be found too.
  const isScript = (await programType(files.installPath).catch(() => 'script')) === 'script';
  const ownPids = own.map(({ pid }) => pid);
  // The service may have forked since its processes were listed.
  const isInstance = async (pid: number) =>
    (await runsNode(pid, names, isScript ? files.installPath : null)) &&
    (await writesIn(pid, folder)) &&
    !(await descendsFrom(pid, ownPids));
  const known = new Set([process.pid, ...ownPids]);
  const pids = allPids();
  const found = await Promise.all(
    pids.filter((pid) => !known.has(pid)).map(async (pid) => ((await isInstance(pid)) ? readProcess(pid) : null)),
  );
  return found.flatMap((entry) => (entry && !entry.zombie ? [{ pid: entry.pid, startedAt: entry.startedAt }] : []));
}

/** @throws RuntimeError `fence_violated` that names the processes */
export async function requireNoInstanceOutside(
  service: string,
  files: NodeFiles,
  own: readonly ProcessIdentity[],
): Promise<void> {
  const outside = await instancesOutside(files, own);
  if (outside.length === 0) return;
  const pids = outside.map(({ pid }) => pid).join(', ');
  throw new RuntimeError(
    'fence_violated',
    `another instance of ${service} runs outside the service (pid ${pids}) and writes in ${files.dataDir}, which risks double signing: stop it, then try again`,
  );
}

async function runsNode(pid: number, programs: readonly string[], script: string | null): Promise<boolean> {
  const executable = await executableOf(pid).catch(unlessForeign);
  if (executable === null) return false;
  return (
    programs.some((program) => isNamedAfter(basename(executable), program)) ||
    (script !== null && interpretsRelease(pid, executable, script))
  );
}

/** Whether a file name is the binary's, or a variant such as `node.bak` or `node-v1`. */
export function isNamedAfter(name: string, program: string): boolean {
  return name === program || (name.startsWith(program) && /^[.\-_]/.test(name.slice(program.length)));
}

/** Whether the process has a file under the directory open for writing. `folder` must end in a slash. */
export async function writesIn(pid: number, folder: string): Promise<boolean> {
  return (await filesWrittenIn(pid, folder)).length > 0;
}

/** The paths of those files, as the process sees them. */
export async function filesWrittenIn(pid: number, folder: string): Promise<string[]> {
  const fds = (await readdir(`/proc/${pid}/fd`).catch(unlessForeign)) ?? [];
  return (await Promise.all(fds.map((fd) => pathIfWritten(pid, fd, folder)))).filter((path) => path !== null);
}

async function pathIfWritten(pid: number, fd: string, folder: string): Promise<string | null> {
  const path = await readlink(`/proc/${pid}/fd/${fd}`).catch(unlessForeign);
  if (!path?.startsWith(folder) || path.includes(NOT_THE_NODES)) return null;
  const info = (await readFile(`/proc/${pid}/fdinfo/${fd}`, 'utf8').catch(unlessForeign)) ?? '';
  const flags = Number.parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? '0', 8);
  return (flags & 3) === READ_ONLY ? null : path;
}
