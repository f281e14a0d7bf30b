import { constants } from 'node:fs';
import { access, readdir, readlink, realpath, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import { followLinks } from '../../host/atomic-file.ts';
import { linkTextOf, statIfThere } from '../../host/read-if-there.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { inventoryPath } from '../tree/inventory.ts';

/** Where a new version is installed when the symlink is replaced instead of followed. Paths are absolute. */
export interface ReleasePath {
  /** The last symlink between the install path and the binary: Cosmovisor's `current`, or `gaiad -> gaiad-v1`. */
  readonly link: string;
  /** The symlink's new target. It is relative if the current one is. */
  readonly linkText: string;
  /** The symlink's current and new targets: a directory, or the binary itself. */
  readonly oldRoot: string;
  readonly newRoot: string;
  /** From the root to the binary; empty when the link leads to the binary itself. */
  readonly inside: string;
  /** The path of the new binary. */
  readonly binary: string;
  /** Contains all releases, and the download until the swap. It is on the same file system as the new binary. */
  readonly folder: string;
}

/**
 * The paths for a named release. If the symlink points to a directory, the release is a sibling directory with that
 * name. If it points to the binary, the release is a sibling file `{link}-{name}`. With `releasesDir`, each release
 * gets its own directory there.
 * @throws RuntimeError `no_link` when there is none to replace
 */
export async function releasePath(installPath: string, releasesDir: string | null, name: string): Promise<ReleasePath> {
  const { link, inside } = await lastLink(installPath);
  const oldRoot = await followLinks(link);
  const folder = releasesDir === null ? dirname(oldRoot) : await existingFolder(releasesDir);
  const toBinary = inside === '';
  const newRoot = join(folder, toBinary && releasesDir === null ? `${basename(link)}-${name}` : name);
  const ownFolder = toBinary && releasesDir !== null;
  const binary = ownFolder ? join(newRoot, basename(link)) : join(newRoot, inside);
  const leadsTo = toBinary ? binary : newRoot;
  const text = await readlink(link);
  const linkText = isAbsolute(text) ? leadsTo : relative(dirname(link), leadsTo);
  return { link, linkText, oldRoot, newRoot, inside, binary, folder };
}

/** The names of the other releases that have a binary, for a search by checksum. */
export async function otherReleases(place: ReleasePath): Promise<string[]> {
  const prefix = place.newRoot === place.binary ? `${basename(place.link)}-` : '';
  const found: string[] = [];
  for (const entry of await readdir(place.folder)) {
    const root = join(place.folder, entry);
    const binary = join(root, relative(place.newRoot, place.binary));
    if (entry.startsWith(prefix) && root !== place.oldRoot && (await statIfThere(binary))?.isFile()) {
      found.push(entry.slice(prefix.length));
    }
  }
  return found;
}

/**
 * Checks the release's paths as far as possible before the stop.
 * @param occupiedBy the checksum of a binary that is already at the new path; null if there is none
 * @throws RuntimeError `release_in_use` | `release_exists` | `release_has_more` | `other_file_system`
 */
export async function checkReleasePath(place: ReleasePath, occupiedBy: string | null, wanted: string): Promise<void> {
  const { link, oldRoot, newRoot, binary, folder } = place;
  await access(dirname(link), constants.W_OK | constants.X_OK);
  if (newRoot === oldRoot) {
    throw new RuntimeError(
      'release_in_use',
      `${link} already points to ${newRoot}, which has another binary: give the manifest another release name, or use link: follow`,
    );
  }
  if (occupiedBy !== null && occupiedBy !== wanted) {
    throw new RuntimeError(
      'release_exists',
      `${binary} already exists with ${occupiedBy}, expected ${wanted}: remove it, or give the manifest another release name`,
    );
  }
  const prepared = await statIfThere(newRoot);
  if (prepared === null) return refuseCompany(place);
  if (prepared.dev !== (await stat(folder)).dev) {
    throw new RuntimeError('other_file_system', `${newRoot} is on a separate file system: a rename can't reach it`);
  }
}

/** Other files next to the old binary would be missing from a new directory that has only the binary. */
async function refuseCompany({ oldRoot, newRoot, inside }: ReleasePath): Promise<void> {
  if (inside === '') return;
  const entries = await readdir(oldRoot, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(oldRoot, join(entry.parentPath, entry.name)))
    // Cosmovisor writes its own copy into the upgrade's directory.
    .filter((path) => ![inside, inventoryPath(inside), 'upgrade-info.json'].includes(path));
  if (files.length === 0) return;
  throw new RuntimeError(
    'release_has_more',
    `${oldRoot} contains more than the binary (${files.slice(0, 3).join(', ')}), which ${newRoot} would lack: list them in the manifest's target_files, create that directory with the files it needs, or use link: follow`,
  );
}

/** Follows the path as the kernel does and remembers the last link met. */
async function lastLink(path: string): Promise<{ link: string; inside: string }> {
  let at: string = sep;
  let ahead = path.split(sep).filter(Boolean);
  let last: { link: string; inside: string } | null = null;
  for (let hops = 0; ahead.length > 0 && hops < 400; hops++) {
    const [name = '', ...rest] = ahead;
    ahead = rest;
    const next = join(at, name);
    const text = await linkTextOf(next);
    if (text === null) {
      at = next;
      continue;
    }
    last = { link: next, inside: rest.join(sep) };
    ahead = [...text.split(sep).filter(Boolean), ...rest];
    if (isAbsolute(text)) at = sep;
  }
  if (last !== null) return last;
  throw new RuntimeError('no_link', `${path} contains no symlink that could be replaced: use link: follow`);
}

async function existingFolder(path: string): Promise<string> {
  const folder = await realpath(path).catch(nullOn('ENOENT'));
  if (folder !== null) return folder;
  throw new RuntimeError('no_releases_dir', `releases_dir ${path} doesn't exist: create it on the node's file system`);
}
