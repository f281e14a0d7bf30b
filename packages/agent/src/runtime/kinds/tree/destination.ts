import { readlink } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { extendedAttributesOf } from '../../../host/extended-attributes.ts';
import { HostError } from '../../../host/host-error.ts';
import { requireReplaceable } from '../../../host/replaceable.ts';
import { ancestorsOf, isWithin, resolveLinks } from '../../../host/resolve-links.ts';
import { RuntimeError, type WantedRelease } from '../../contract/runtime-adapter.ts';
import { releasePath } from '../../release/release-path.ts';
import { isSharedDirectory } from '../../tree/shared-directory.ts';
import { isNested, type StagedTree } from '../../tree/staged-release.ts';
import { lstatIfThere, type TreeEntry } from '../../tree/tree-entry.ts';
import type { ReleaseSettings } from '../release-kind.ts';

/** Where a release of several files is installed. */
export type Destination = Pick<StagedTree, 'root' | 'binary' | 'link'>;

/**
 * The binary's path inside the release that an archive holds: the member without the directories that contain the whole
 * archive, such as `besu-25.1.0/`.
 */
export function pathInRelease(member: string, entries: readonly TreeEntry[]): string {
  const holdsAll = (top: string) => entries.every(({ path }) => isWithin(top, path) || isWithin(path, top));
  const top = ancestorsOf(member).find(holdsAll);
  return top === undefined ? member : relative(top, member);
}

/**
 * The directory that a release replaces, in which the binary is at `inside`.
 * @throws RuntimeError `path_refused`
 */
export function installedRoot(installPath: string, inside: string): string {
  const binary = resolveLinks(installPath);
  if (!binary.endsWith(`/${inside}`)) {
    throw new RuntimeError(
      'path_refused',
      `the release has its binary at ${inside}, but the installed one is ${binary}, so the directory to replace is unknown: correct "member" in the manifest, or list the files in "target_files"`,
    );
  }
  const root = binary.slice(0, -inside.length - 1) || '/';
  if (!isSharedDirectory(root)) return root;
  throw new RuntimeError(
    'path_refused',
    `${root} is shared with other software, so a release cannot replace it: install the node in a directory of its own, or list the files in "target_files"`,
  );
}

/**
 * The new directory of a release whose symlink is replaced.
 * @param inside the binary's path in the release; needed only if the symlink points to the binary itself
 * @throws RuntimeError `no_link`, `path_refused`
 */
export async function linkedDestination(
  settings: ReleaseSettings,
  release: WantedRelease,
  inside: string,
): Promise<Destination> {
  const { installPath, releasesDir = null } = settings;
  const directory = release.directory ?? releasesDir;
  const place = await releasePath(installPath, directory, release.name);
  const toBinary = place.inside === '';
  const binary = toBinary ? inside : place.inside;
  const oldRoot = installedRoot(installPath, binary);
  const root = join(directory === null ? dirname(oldRoot) : place.folder, release.name);
  const inUse = [settings.dataDir ?? [], settings.configRoots]
    .flat()
    .find((path) => isWithin(oldRoot, resolveLinks(path)));
  if (inUse !== undefined) {
    throw new RuntimeError(
      'path_refused',
      `${inUse} is inside ${oldRoot}, which ${place.link} would no longer point to: move it out, or use link: follow`,
    );
  }
  const leadsTo = toBinary ? join(root, binary) : root;
  const text = isAbsolute(await readlink(place.link)) ? leadsTo : relative(dirname(place.link), leadsTo);
  return { root, binary, link: { path: place.link, text, oldRoot } };
}

/**
 * The directory in which a release waits. It is next to the root if the root can be exchanged as a whole, which it
 * cannot if it is a mount point or has an ACL.
 */
export async function stagingPlace({ root, binary, link }: Destination, layout: StagedTree['layout']): Promise<string> {
  if (link !== null) return dirname(isNested({ root, link }) ? dirname(root) : root);
  if (layout === 'files') return dirname(join(root, binary));
  if (lstatIfThere(root) === null) return dirname(root);
  const isPlain = (await extendedAttributesOf(root)).names.every((name) => name === 'security.selinux');
  return isPlain && (await isReplaceable(root)) ? dirname(root) : root;
}

export async function isReplaceable(path: string): Promise<boolean> {
  try {
    await requireReplaceable(path);
    return true;
  } catch (error) {
    if (error instanceof HostError) return false;
    throw error;
  }
}
