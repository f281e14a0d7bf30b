import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { orNullOn } from '../../errors/agent-error.ts';

/** Unit directory, drop-in directory, file. systemd reads no deeper, and symlinks may form loops. */
const LEVELS = 2;

/** Only the package manager writes here, and it replaces files by a rename, which changes their directory. */
const VENDOR_UNITS = '/usr/lib/systemd/';
/** These hold only symlinks, whose targets are listed elsewhere. */
const DEPENDENCIES = /\.(wants|requires|upholds)$/;

/**
 * A fingerprint of all unit files and drop-ins: path, inode and ctime. It uses ctime because that cannot be set;
 * systemd's `NeedDaemonReload` uses mtime and misses an older file that was restored. It is synchronous, and leaves out
 * the hundreds of files for which their directory speaks, because the node is down meanwhile.
 */
export function unitFilesNow(folders: readonly string[]): string {
  return folders.flatMap((folder) => describeTree(folder, LEVELS)).join('\n');
}

function describeTree(path: string, levels: number): string[] {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (stat === undefined) return [];
  const self = `${path} ${stat.dev}:${stat.ino} ${stat.ctimeNs}`;
  if (!stat.isDirectory() || levels === 0 || DEPENDENCIES.test(path)) return [self];
  const names = (orNullOn(['ENOENT'], () => readdirSync(path, { withFileTypes: true })) ?? [])
    .filter((entry) => entry.isDirectory() || !path.startsWith(VENDOR_UNITS))
    .map(({ name }) => name);
  return [self, ...names.sort().flatMap((name) => describeTree(join(path, name), levels - 1))];
}
