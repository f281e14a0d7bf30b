import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errnoOf } from '../../errors/agent-error.ts';

/** Unit directory, drop-in directory, file. systemd reads no deeper, and symlinks may form loops. */
const LEVELS = 2;

/**
 * A fingerprint of all unit files and drop-ins: path, inode and ctime. It uses ctime because that cannot be set;
 * systemd's `NeedDaemonReload` uses mtime and misses an older file that was restored. It is synchronous because the
 * node is down meanwhile, and a few hundred stats of cached inodes take only milliseconds.
 */
export function unitFilesNow(folders: readonly string[]): string {
  return folders.flatMap((folder) => describeTree(folder, LEVELS)).join('\n');
}

function describeTree(path: string, levels: number): string[] {
  const stat = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (stat === undefined) return [];
  const self = `${path} ${stat.dev}:${stat.ino} ${stat.ctimeNs}`;
  if (!stat.isDirectory() || levels === 0) return [self];
  return [self, ...entriesOf(path).flatMap((entry) => describeTree(join(path, entry), levels - 1))];
}

function entriesOf(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return [];
    throw error;
  }
}
