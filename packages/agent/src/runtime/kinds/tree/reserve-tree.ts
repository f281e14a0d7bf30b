import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type ReserveBuilder, tryLink } from '../../../host/disk-reserve.ts';
import type { FileHashes } from '../../../host/file-hash.ts';
import { makeListable } from '../../../host/listable-directory.ts';
import { keptFor } from '../../../host/reserve-access.ts';
import { reserveReleaseFiles } from '../../backup/reserve-files.ts';
import { directoriesOf, firstDamaged, setOwnerAndMode } from '../../tree/copy-tree.ts';
import { stagingPaths } from '../../tree/staged-release.ts';
import { lstatIfThere } from '../../tree/tree-entry.ts';
import type { TreeBackup } from '../release-backup.ts';
import { stagingPlace } from './destination.ts';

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
