import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type ReserveBuilder, tryLink } from '../../../host/disk-reserve.ts';
import type { FileHashes } from '../../../host/file-hash.ts';
import { makeListable } from '../../../host/listable-directory.ts';
import { keptFor } from '../../../host/reserve-access.ts';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { damagedBackup } from '../../backup/backup-manifest.ts';
import { ownersOf, returnOwnership } from '../../backup/private-copies.ts';
import { reserveReleaseFiles } from '../../backup/reserve-files.ts';
import { copyTree, directoriesOf, firstDamaged, setOwnerAndMode, syncTree } from '../../tree/copy-tree.ts';
import {
  makeStaging,
  removeStaging,
  type StagedTree,
  stagingIn,
  stagingPaths,
  writeStaged,
} from '../../tree/staged-release.ts';
import { lstatIfThere, markData } from '../../tree/tree-entry.ts';
import { copiesOf, type TreeBackup } from '../release-backup.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { type Destination, stagingPlace } from './destination.ts';

/**
 * Where a rollback puts the release of a backup: in the directory that a symlink pointed to then, or else in place.
 * @returns null if the install path has been rearranged since
 */
export function destinationOfBackup({ root, binary, link }: TreeBackup, installPath: string): Destination | null {
  const installed = resolveLinks(installPath);
  if (installed === join(root, binary)) return { root, binary, link: null };
  if (root === '/' || !installed.endsWith(`/${binary}`)) return null;
  const oldRoot = installed.slice(0, -binary.length - 1);
  if (link === null) return { root: oldRoot, binary, link: null };
  const { path, text } = link.found;
  return lstatIfThere(path)?.isSymbolicLink() ? { root, binary, link: { path, text, oldRoot } } : null;
}

/**
 * Stages the copies of a backup, which are then installed like any release.
 * @throws HostError `backup_corrupt`
 */
export async function stageBackup(
  backupDir: string,
  backup: TreeBackup,
  destination: Destination,
  { installPath, hashes, keepFiles }: ReleaseSettings,
  signal: AbortSignal,
): Promise<{ staging: string; staged: StagedTree }> {
  const { layout, checksum, entries } = backup;
  const copies = copiesOf(backupDir);
  const missing = entries.find(({ path }) => lstatIfThere(join(copies, path)) === null);
  if (missing) throw damagedBackup(join(copies, missing.path));
  const staging = stagingIn(await stagingPlace(destination, layout), installPath);
  await makeStaging(staging);
  const { tree } = stagingPaths(staging);
  await copyTree(copies, tree, entries, signal);
  await returnOwnership(tree, ownersOf(copies));
  const damaged = await firstDamaged(tree, entries, hashes, signal);
  if (damaged !== null) {
    await removeStaging(staging);
    throw damagedBackup(damaged.replace(tree, copies));
  }
  await syncTree(tree, entries);
  const rollback = { removes: backup.link === null ? backup.added : [] };
  const replaces = resolveLinks(installPath);
  const marked = await markData(tree, backup, keepFiles);
  const staged: StagedTree = { ...destination, kind: 'tree', layout, checksum, replaces, entries: marked, rollback };
  await writeStaged(staging, staged);
  return { staging, staged };
}

/** What `copyTree` wants to stay free, plus the staging record. */
const COPY_MARGIN_BYTES = 20 << 20;

/** Stages the installed release in the reserve, as hard links, so that renames alone can bring it back. */
export async function reserveTree(reserve: ReserveBuilder, backup: TreeBackup): Promise<void> {
  const { root, binary, link, layout, entries } = backup;
  if (link !== null) {
    // The old directory stays as it is.
    await reserve.keep(link.found.path);
    return reserveReleaseFiles(reserve, dirname(root));
  }
  const place = await stagingPlace({ root, binary, link: null }, layout);
  await reserveReleaseFiles(reserve, place);
  const { tree, trash } = stagingPaths(await reserve.pathFor(keyOf(backup), place));
  await makeListable(trash);
  for (const path of directoriesOf(entries)) {
    await mkdir(join(tree, path), { recursive: true });
    const like = lstatIfThere(join(root, path));
    if (like?.isDirectory()) await setOwnerAndMode(join(tree, path), like, like.mode & 0o7777);
  }
  const files = entries.filter(({ type }) => type !== 'directory').map(({ path }) => path);
  if (files.every((path) => tryLink(join(root, path), join(tree, path)))) return;
  const bytes = files.reduce((sum, path) => sum + (lstatIfThere(join(root, path))?.size ?? 0), 0);
  await reserve.ballast(place, bytes + COPY_MARGIN_BYTES, entries.length);
}

/** The staging directory that `reserveTree` made; null if there is none, or if it differs from the backup. */
export async function reservedTree(
  backup: TreeBackup,
  hashes: FileHashes,
  signal: AbortSignal,
): Promise<string | null> {
  const staging = keptFor(keyOf(backup));
  if (staging === null) return null;
  return (await firstDamaged(stagingPaths(staging).tree, backup.entries, hashes, signal)) === null ? staging : null;
}

function keyOf({ root }: TreeBackup): string {
  return `tree ${root}`;
}
