import { readFileSync } from 'node:fs';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { removeDurably, removeFolderIfEmpty, replaceFile, syncFolder } from '../../host/atomic-file.ts';
import { checksumOf } from '../../host/file-hash.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { ancestorsOf, resolveLinks } from '../../host/resolve-links.ts';
import { directoriesOf, setOwnerAndMode } from './copy-tree.ts';
import { type Inventory, inventoryPath } from './inventory.ts';
import { moveOwnFiles } from './own-files.ts';
import { switchTree } from './switch-tree.ts';
import { isCode, isKeyFile, lstatIfThere, type TreeEntry } from './tree-entry.ts';

/**
 * A release of several files between its download and its installation. It waits in a staging directory on the file
 * system of its destination, and this record is written there last.
 */
export type StagedRelease = StagedTree | StagedPackage;

interface Staged {
  /** The identity that the host has once it is installed. */
  readonly checksum: string;
  /** The installed binary's real path when the release was staged. */
  readonly replaces: string;
  /** Where the entries go, and the binary's path below it. */
  readonly root: string;
  readonly binary: string;
  readonly entries: readonly TreeEntry[];
}

export interface StagedTree extends Staged {
  readonly kind: 'tree';
  /** `files` only ever replaces the files that it lists. `directory` also removes those of the old release. */
  readonly layout: 'files' | 'directory';
  /** Set if `root` is a directory of its own, to which a symlink is then pointed. */
  readonly link: { readonly path: string; readonly text: string; readonly oldRoot: string } | null;
  /** Set if it comes from a backup: the files that the upgrade being rolled back had added. */
  readonly rollback: { readonly removes: readonly string[] } | null;
}

export interface StagedPackage extends Staged {
  readonly kind: 'package';
  readonly name: string;
  readonly debChecksum: string;
  /** Null for a package that was first installed without the agent. */
  readonly inventory: Inventory | null;
}

/** The paths inside a staging directory. */
export function stagingPaths(staging: string): Readonly<Record<'record' | 'tree' | 'trash' | 'deb', string>> {
  const at = (name: string) => join(staging, name);
  return { record: at('staged.json'), tree: at('new'), trash: at('old'), deb: at('package.deb') };
}

/** Two nodes with binaries of the same name may stage in one directory, such as /opt. */
export function stagingIn(directory: string, installPath: string): string {
  return join(directory, `.download-${basename(installPath)}.${checksumOf(installPath).slice(-8)}`);
}

/** The staging directories of a component that exist: above its binary, or in the directory of its releases. */
export function stagingDirectories(
  { installPath, releasesDir }: { readonly installPath: string; readonly releasesDir?: string | null },
  alsoIn?: string,
): string[] {
  const named = [releasesDir, alsoIn].flatMap((place) => (place ? [resolveLinks(place)] : []));
  const places = new Set([...ancestorsOf(resolveLinks(installPath)), ...named]);
  return [...places].map((place) => stagingIn(place, installPath)).filter((path) => lstatIfThere(path)?.isDirectory());
}

/** Creates an empty staging directory. The node's user must be able to enter it, for the trial run. */
export async function makeStaging(staging: string): Promise<void> {
  await removeStaging(staging);
  for (const directory of [staging, stagingPaths(staging).tree]) {
    await mkdir(directory);
    await chmod(directory, 0o755);
  }
}

/** The record goes first, so that what a crash leaves is never taken for a release. */
export async function removeStaging(staging: string): Promise<void> {
  if (lstatIfThere(staging) === null) return;
  await removeDurably(stagingPaths(staging).record);
  await rm(staging, { recursive: true, force: true });
}

export async function writeStaged(staging: string, staged: StagedRelease): Promise<void> {
  await replaceFile(stagingPaths(staging).record, JSON.stringify(staged));
  await syncFolder(dirname(staging));
}

/** Null if the staging was never finished, or if the directory is not the agent's own. */
export function readStaged(staging: string): StagedRelease | null {
  const { record } = stagingPaths(staging);
  if (lstatIfThere(record)?.uid !== process.getuid?.()) return null;
  return JSON.parse(readFileSync(record, 'utf8')) as StagedRelease;
}

/** Whether a symlink moves from `OLD/NAME` to `NEW/NAME`, so that the directory above the root belongs to the release. */
export function isNested({ root, link }: Pick<StagedTree, 'root' | 'link'>): boolean {
  if (link === null || root === link.oldRoot) return false;
  return basename(root) === basename(link.oldRoot) && dirname(dirname(root)) === dirname(dirname(link.oldRoot));
}

export function isSwitchStarted(staging: string): boolean {
  return lstatIfThere(stagingPaths(staging).trash) !== null;
}

/**
 * Moves a release into its own directory without changing the symlink. If the directory exists, data files that are
 * already there stay, because the operator may have prepared them.
 */
export async function placeStagedTree(staging: string, staged: StagedTree): Promise<void> {
  const { tree: from, trash } = stagingPaths(staging);
  const { root: to, entries, layout } = staged;
  const binary = join(to, staged.binary);
  const like = staged.link && isNested(staged) ? lstatIfThere(dirname(staged.link.oldRoot)) : null;
  if (like !== null && lstatIfThere(to) === null) {
    await mkdir(dirname(to), { recursive: true });
    await setOwnerAndMode(dirname(to), like, like.mode & 0o7777);
    await syncFolder(dirname(dirname(to)));
  }
  const replacing = entries.filter(
    (entry) => entry.type !== 'directory' && (isCode(entry) || (layout === 'files' && !isKeyFile(entry.path))),
  );
  const outgoing = new Set([binary, inventoryPath(binary), ...replacing.map(({ path }) => join(to, path))]);
  await switchTree({ from, to, binary, trash, outgoing, incoming: new Set(entries.map(({ path }) => join(to, path))) });
}

/** Takes a placed release back into its staging directory, the binary first. @returns whether there is one */
export async function withdrawStagedTree(releasesDir: string, binary: string): Promise<boolean> {
  for (const name of await namesInFolder(releasesDir)) {
    const staging = join(releasesDir, name);
    const staged = name.startsWith('.download-') ? readStaged(staging) : null;
    if (staged?.kind !== 'tree' || join(staged.root, staged.binary) !== binary) continue;
    const { tree, trash } = stagingPaths(staging);
    await mkdir(tree, { recursive: true, mode: 0o755 });
    const files = staged.entries.filter(({ type }) => type !== 'directory').map(({ path }) => path);
    const placed = [...new Set([staged.binary, ...files])].filter((path) => lstatIfThere(join(staged.root, path)));
    await moveOwnFiles(staged.root, tree, placed);
    for (const directory of directoriesOf(staged.entries).slice(1).toReversed()) {
      await mkdir(join(tree, directory), { recursive: true });
      await removeFolderIfEmpty(join(staged.root, directory));
    }
    await rm(trash, { recursive: true, force: true });
    return true;
  }
  return false;
}
