import { writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { checksumOf } from '../../../host/file-hash.ts';
import { programType } from '../../../host/file-type.ts';
import { ancestorsOf, resolveLinks } from '../../../host/resolve-links.ts';
import { RuntimeError, type WantedRelease } from '../../contract/runtime-adapter.ts';
import { ArtifactAttributes } from '../../release/artifact-attributes.ts';
import { setOwnerAndMode, syncTree } from '../../tree/copy-tree.ts';
import { type Inventory, inventoryPath, releaseChecksum } from '../../tree/inventory.ts';
import { type StagedTree, stagingPaths, writeStaged } from '../../tree/staged-release.ts';
import {
  contentOf,
  digestOf,
  entryOnDisk,
  isCode,
  isLibrary,
  lstatIfThere,
  type TreeEntry,
} from '../../tree/tree-entry.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import type { Destination } from './destination.ts';

/** A release's files in the staging directory, as they were downloaded. */
export interface NewTree extends Destination {
  readonly staging: string;
  readonly layout: StagedTree['layout'];
  readonly entries: readonly TreeEntry[];
  /** Files that are copied from the old directory. They keep their attributes and are not part of the identity. */
  readonly copied?: readonly TreeEntry[];
}

/**
 * Gives the files their owners and modes, adds the inventory, and records the release as staged.
 * @returns the release's identity
 * @throws RuntimeError `release_in_use`, `release_exists`
 */
export async function stageTree(
  { staging, copied = [], ...release }: NewTree,
  settings: ReleaseSettings,
  wanted: WantedRelease | undefined,
): Promise<string> {
  const { tree } = stagingPaths(staging);
  const inventory = inventoryOf(release);
  const { link, root } = release;
  if (link?.oldRoot === root && (await releaseChecksum(settings.installPath, settings.hashes)) !== inventory.checksum) {
    throw new RuntimeError(
      'release_in_use',
      `${link.path} already points to ${root}, which has another release: give the manifest another release name, or use link: follow`,
    );
  }
  if (link !== null && !wanted?.replacesOther) await requireFree(release, settings);
  const entries = [...release.entries];
  // A binary alone is identified by its own checksum.
  const isAlone = release.layout === 'files' && inventory.entries.length === 1;
  if (!isAlone) {
    const text = JSON.stringify(inventory);
    await writeFile(join(tree, inventoryPath(release.binary)), text);
    entries.push({ path: inventoryPath(release.binary), type: 'file', checksum: checksumOf(text), executable: false });
  }
  await adopt(tree, entries, release);
  entries.push(...copied);
  await syncTree(tree, entries);
  const checksum = (isAlone && inventory.binaryChecksum) || inventory.checksum;
  const replaces = resolveLinks(settings.installPath);
  await writeStaged(staging, { ...release, kind: 'tree', checksum, replaces, entries, rollback: null });
  return checksum;
}

/** The paths of listed files start at the binary's directory, so their identity is the same wherever that is. */
function inventoryOf({ layout, binary, entries }: Omit<NewTree, 'staging'>): Inventory {
  const binaryChecksum = contentOf(entries.find(({ path }) => path === binary));
  const fromBinary = (path: string) => relative(`/${dirname(binary)}`, `/${path}`);
  const listed =
    layout === 'directory' ? entries : entries.map((entry) => ({ ...entry, path: fromBinary(entry.path) }));
  const root = layout === 'directory' ? fromBinary('') : '';
  return { format: 1, layout, checksum: digestOf(listed), binaryChecksum, root, entries: listed };
}

/** A directory of the release's name may exist, but only with the same programs and libraries. */
async function requireFree(
  { root, entries, layout }: Omit<NewTree, 'staging'>,
  { hashes }: ReleaseSettings,
): Promise<void> {
  for (const entry of entries) {
    if (layout === 'directory' && !isCode(entry)) continue;
    const found = contentOf(await entryOnDisk(root, entry.path, hashes));
    if (found === null || found === contentOf(entry)) continue;
    throw new RuntimeError(
      'release_exists',
      `${join(root, entry.path)} already exists with other content: remove it, or give the manifest another release name`,
    );
  }
}

/** Each file gets the owner and mode of the one that it replaces. A new one gets the owner of its directory. */
async function adopt(tree: string, entries: readonly TreeEntry[], release: Omit<NewTree, 'staging'>): Promise<void> {
  const oldRoot = release.link?.oldRoot ?? release.root;
  const directories = new Set(['', ...entries.flatMap(({ path }) => ancestorsOf(path))]);
  const implied = [...directories].map((path): TreeEntry => ({ path, type: 'directory' }));
  for (const entry of [...implied, ...entries]) {
    const [old, staged] = [join(oldRoot, entry.path), join(tree, entry.path)];
    const like = lstatIfThere(old);
    const owner = [old, ...ancestorsOf(old)].map(lstatIfThere).find((stats) => stats !== null) ?? { uid: 0, gid: 0 };
    if (entry.type === 'link') await setOwnerAndMode(staged, owner, null);
    else if (entry.type === 'directory')
      await setOwnerAndMode(staged, owner, like?.isDirectory() ? like.mode & 0o7777 : 0o755);
    else {
      const isProgram = entry.executable || entry.path === release.binary;
      const mode = like?.isFile() ? like.mode & 0o777 : 0o644;
      await setOwnerAndMode(staged, owner, isProgram && (mode & 0o111) === 0 ? mode | ((mode & 0o444) >> 2) : mode);
      // Copying capabilities and ACLs takes several processes per file, so it is done where they matter.
      const matters =
        release.layout === 'files' ||
        entry.path === release.binary ||
        (isCode(entry) && !isLibrary(entry.path) && (await programType(staged)) === 'elf');
      if (like?.isFile() && matters) await new ArtifactAttributes().give(old, staged);
    }
  }
}
