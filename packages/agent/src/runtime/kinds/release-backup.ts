import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncFolder } from '../../host/atomic-file.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { writeJson } from '../../host/record-file.ts';
import { readBackupFile, unlessCorrupt } from '../backup/backup-manifest.ts';
import { ownersOf, takeOwnership } from '../backup/private-copies.ts';
import type { LinkAsFound } from '../release/release-switch.ts';
import type { Inventory } from '../tree/inventory.ts';
import { digestOf, lstatIfThere, type TreeEntry } from '../tree/tree-entry.ts';

/**
 * The `replaced.json` of a backup: what a release of several files replaces. The copies are in `replaced/`. It is
 * written after the download, because only the new release shows which files are the old one's.
 */
export type ReleaseBackup = TreeBackup | PackageBackup;

export interface TreeBackup {
  readonly format: 1;
  readonly kind: 'tree';
  /** The identity of the replaced release. */
  readonly checksum: string;
  readonly layout: 'files' | 'directory';
  /** Where the entries were, and the binary's path below it. */
  readonly root: string;
  readonly binary: string;
  readonly entries: readonly TreeEntry[];
  /** Absolute paths that the upgrade may replace or remove, and those that it creates. */
  readonly outgoing: readonly string[];
  readonly added: readonly string[];
  /** The operator's versions of files that the new release also has. */
  readonly kept: readonly string[];
  /** The contents of the new release's data files, by which an undo tells what was written since. Absent in 0.2.0. */
  readonly samples?: Readonly<Record<string, string | null>>;
  /** `stays`: the paths in the new directory that an undo does not move back. */
  readonly link: { readonly found: LinkAsFound; readonly newRoot: string; readonly stays: readonly string[] } | null;
  /** The copies may include the operator's work, so they outlive the backup. */
  readonly isOriginal: boolean;
}

export interface PackageBackup {
  readonly format: 1;
  readonly kind: 'package';
  readonly checksum: string;
  readonly name: string;
  /** `apt-mark hold` was set, which installing a package clears. */
  readonly isHeld: boolean;
  readonly debChecksum: string;
  /** Absent in backups of 0.2.0. */
  readonly kept?: readonly KeptFile[];
  readonly inventory: Inventory | null;
}

/** A path of the old or the new package that is the operator's. dpkg itself spares only edited conffiles. */
export interface KeptFile {
  readonly path: string;
  /** The MD5 sums, as dpkg records them, with which it is still just the package's file. */
  readonly samples: readonly string[];
}

const NAME = 'replaced.json';
export const ORIGINALS = '.upgrade-originals';

export function copiesOf(backupDir: string): string {
  return join(backupDir, 'replaced');
}

export async function writeReleaseBackup(backupDir: string, backup: ReleaseBackup): Promise<void> {
  await writeJson(join(backupDir, NAME), backup);
}

/**
 * Null for the backup of a single binary.
 * @throws HostError `backup_corrupt`
 */
export function readReleaseBackup(backupDir: string): Promise<ReleaseBackup | null> {
  return readBackupFile<ReleaseBackup>(join(backupDir, NAME), ({ format }) => format === 1);
}

/** The backups of several files that have the release with this identity, in the given order. */
export async function releaseBackupsOf(
  backupDirs: readonly string[],
  checksum: string,
): Promise<{ backupDir: string; backup: ReleaseBackup }[]> {
  const found: { backupDir: string; backup: ReleaseBackup }[] = [];
  for (const backupDir of backupDirs) {
    const backup = await readReleaseBackup(backupDir).catch(unlessCorrupt);
    if (backup?.checksum === checksum) found.push({ backupDir, backup });
  }
  return found;
}

/** Moves copies that may be the operator's only ones to `{data_dir}/.upgrade-originals`, before a backup is removed. */
export async function saveOriginals(backupDir: string): Promise<void> {
  const backup = await readReleaseBackup(backupDir).catch(unlessCorrupt);
  if (backup?.kind !== 'tree' || !backup.isOriginal || lstatIfThere(copiesOf(backupDir)) === null) return;
  const saved = join(backupDir, '../..', ORIGINALS, digestOf(backup.entries).slice(-12));
  if (lstatIfThere(saved) !== null) return;
  await makeListable(dirname(saved));
  const copies = copiesOf(backupDir);
  await takeOwnership(copies, ownersOf(copies));
  await rename(copies, saved);
  await rm(ownersOf(saved), { recursive: true, force: true });
  await rename(ownersOf(copies), ownersOf(saved));
  await syncFolder(dirname(saved));
}
