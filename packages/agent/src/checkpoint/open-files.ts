import { lstatSync, readdirSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { orNullOn } from '../errors/agent-error.ts';
import { allPids, GONE_OR_FOREIGN, readProcess } from '../host/process-table.ts';
import { hasLiveName, type Scope } from './scope.ts';
import { forEachFile, type Survey } from './survey.ts';

/** A file that a process has open for writing. The path is the one that the process sees, perhaps in a container. */
export interface OpenFile {
  readonly pid: number;
  readonly path: string;
}

const DATABASE_FILE = /^(MANIFEST-\d+|mdbx\.dat)$|\.(cidx|ridx|mdb|sqlite3?|db)$/;
/** A database's write-ahead log is named by a number. */
const TEXT_LOG = /\D\.(log|out)$/;

/** @param pids by default every process */
export async function filesBeingWritten(pids?: readonly number[]): Promise<OpenFile[]> {
  const found: OpenFile[] = [];
  const all = pids ?? allPids();
  await forEachFile(all, (pid) =>
    forEachFile(orNullOn(GONE_OR_FOREIGN, () => readdirSync(`/proc/${pid}/fd`)) ?? [], (fd) => {
      const link = `/proc/${pid}/fd/${fd}`;
      // The mode of the link shows how the file was opened.
      const path = orNullOn(GONE_OR_FOREIGN, () => (lstatSync(link).mode & 0o200 ? readlinkSync(link) : null));
      if (path?.startsWith('/') && !TEXT_LOG.test(path)) found.push({ pid, path });
    }),
  );
  return found;
}

export function writersOfData(open: readonly OpenFile[], { volumes }: Survey): OpenFile[] {
  if (open.length === 0) return [];
  const directories = volumes.flatMap((volume) => volume.directories);
  const names = new Set(directories.flatMap(({ files }) => files.map(({ name }) => name)));
  return open.filter((file) => {
    const name = basename(file.path);
    const parent = names.has(name) ? parentOf(file) : null;
    return directories.some(({ stats, files }) => isSame(stats, parent) && files.some((one) => one.name === name));
  });
}

/** A database of the node that the checkpoint would miss. Restoring only the others would leave them inconsistent. */
export async function databaseOutside(
  open: readonly OpenFile[],
  mainPid: number,
  scope: Scope,
  { volumes }: Survey,
): Promise<OpenFile | null> {
  const excluded = new Set(scope.exclude.map((path) => basename(path)));
  const covered = volumes
    .flatMap(({ directories }) => directories)
    .filter(({ isCovered, files }) => isCovered || files.length > 0);
  for (const file of open.filter(({ path }) => DATABASE_FILE.test(basename(path)))) {
    const staysLive = file.path
      .split('/')
      .slice(-3)
      .some((name) => hasLiveName(scope, name) || excluded.has(name));
    if (staysLive || !(await descendsFrom(file.pid, mainPid))) continue;
    const parent = parentOf(file);
    if (parent !== null && !covered.some(({ stats }) => isSame(stats, parent))) return file;
  }
  return null;
}

/** The file behind a symlink in the data, if it is a database. The checkpoint would hold only the link. */
export function databaseBehindLink(open: readonly OpenFile[], { outwardLinks }: Survey): string | undefined {
  return outwardLinks.find(
    ({ link, target }) => DATABASE_FILE.test(basename(link)) || open.some(({ path }) => path === target),
  )?.target;
}

async function descendsFrom(pid: number, ancestor: number): Promise<boolean> {
  if (pid === ancestor) return true;
  const parent = (await readProcess(pid))?.parentPid ?? 0;
  return parent > 0 && descendsFrom(parent, ancestor);
}

function parentOf({ pid, path }: OpenFile): Stats | null {
  return orNullOn(GONE_OR_FOREIGN, () => statSync(`/proc/${pid}/root${dirname(path)}`));
}

function isSame(one: Stats, other: Stats | null): boolean {
  return one.ino === other?.ino && one.dev === other.dev;
}
