import { join } from 'node:path';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { damagedBackup } from '../../backup/backup-manifest.ts';
import { ownersOf, returnOwnership } from '../../backup/private-copies.ts';
import { copyTree, firstDamaged, syncTree } from '../../tree/copy-tree.ts';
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
