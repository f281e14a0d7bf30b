import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { keyFileKind } from '@hoodcloud/domain/node/key-files';
import { programType } from '../../../host/file-type.ts';
import { isWithin, resolveLinks } from '../../../host/resolve-links.ts';
import { RuntimeError, type WantedArtifact, type WantedFile } from '../../contract/runtime-adapter.ts';
import { PLAN_FILE } from '../../service/plan-file.ts';
import { copyTree } from '../../tree/copy-tree.ts';
import { inventoryPath } from '../../tree/inventory.ts';
import { prefixOf } from '../../tree/shared-directory.ts';
import { makeStaging, stagingIn, stagingPaths } from '../../tree/staged-release.ts';
import { entryOnDisk, isKeyFile, isLibrary, isProtected, lstatIfThere, type TreeEntry } from '../../tree/tree-entry.ts';
import { requireReleasePath } from '../allowed-paths.ts';
import { type Fetcher, fetchedPath } from '../fetcher.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { type Destination, linkedDestination, stagingPlace } from './destination.ts';
import { stageTree } from './stage-tree.ts';

/** The main download of a release, already on the disk. */
export interface MainFile {
  readonly path: string;
  readonly checksum: string;
  /** The archive that it was unpacked from; null if it is the download itself. */
  readonly archive: string | null;
}

/**
 * Where the binary and the listed files go. Changes nothing.
 * @returns also the listed files' paths below the root, in their order
 * @throws RuntimeError `path_refused`, and those of a symlink that can't be replaced
 */
export async function destinationOfFiles(
  { files = [], release }: WantedArtifact,
  settings: ReleaseSettings,
): Promise<Destination & { readonly paths: readonly string[] }> {
  const binary = resolveLinks(settings.installPath);
  const destination: Destination = release
    ? await linkedDestination(settings, release, relative(prefixOf(binary), binary))
    : { root: '/', binary: binary.slice(1), link: null };
  const oldRoot = destination.link?.oldRoot ?? '/';
  const paths: string[] = [];
  for (const file of files) {
    const path = listedPath(file, files, settings);
    const inRoot = relative(oldRoot, path);
    if (!isWithin(oldRoot, path))
      throw refused(path, `it is outside ${oldRoot}, which the symlink points to: use link: follow`);
    if ([destination.binary, inventoryPath(destination.binary), ...paths].includes(inRoot)) {
      throw refused(path, 'the release names it twice');
    }
    if (lstatIfThere(path)?.isDirectory()) throw refused(path, 'it is a directory');
    await requireReleasePath(path, settings);
    const inRelease = relative(destination.link?.oldRoot ?? prefixOf(binary), path);
    if (await isOperators(path, inRelease, settings))
      throw refused(path, 'it is named like a key, or keep_files in agent.yaml lists it');
    paths.push(inRoot);
  }
  return { ...destination, paths };
}

/** A bare name goes beside the binary, unless `release_files` says where this host keeps the file of that name. */
export function listedPath(
  { path }: WantedFile,
  all: readonly WantedFile[],
  { installPath, releaseFiles = [] }: ReleaseSettings,
): string {
  const beside = (name: string): string => resolveLinks(resolve(dirname(resolveLinks(installPath)), name));
  const [own, second] = releaseFiles.filter((allowed) => basename(allowed) === path).map((one) => resolveLinks(one));
  const isElsewhere = own !== undefined && second === undefined && !all.some((file) => beside(file.path) === own);
  return isElsewhere ? own : beside(path);
}

/**
 * Downloads and stages the files that are replaced together with the binary.
 * @returns the release's identity
 */
export async function stageFiles(
  main: MainFile,
  artifact: WantedArtifact,
  fetcher: Fetcher,
  settings: ReleaseSettings,
): Promise<string> {
  const { paths, ...destination } = await destinationOfFiles(artifact, settings);
  const staging = stagingIn(await stagingPlace(destination, 'files'), settings.installPath);
  await makeStaging(staging);
  const { tree } = stagingPaths(staging);
  for (const path of [destination.binary, ...paths]) await mkdir(dirname(join(tree, path)), { recursive: true });
  await rename(main.path, join(tree, destination.binary));
  const entries: TreeEntry[] = [{ path: destination.binary, type: 'file', checksum: main.checksum, executable: true }];
  // By checksum, so that an archive with several listed members is downloaded once.
  const archives = new Map(main.archive === null ? [] : [[artifact.checksum, main.archive]]);
  for (const [index, file] of (artifact.files ?? []).entries()) {
    const path = paths[index] ?? '';
    const target = join(tree, path);
    const source = file.url === '' ? artifact : file;
    let checksum = source.checksum;
    if (file.member === null) await fetcher.download(source, target);
    else {
      const archive = archives.get(source.checksum) ?? fetchedPath(join(staging, String(index)));
      if (!archives.has(source.checksum)) await fetcher.download(source, archive);
      archives.set(source.checksum, archive);
      checksum = await fetcher.unpack({ archive, url: source.url, member: file.member, target });
    }
    entries.push({
      path,
      type: 'file',
      checksum,
      executable: !isLibrary(path) && (await programType(target)) !== null,
    });
  }
  for (const archive of archives.values()) await rm(archive, { force: true });
  const copied = await restOfDirectory(destination, entries, settings);
  if (destination.link !== null) await copyTree(destination.link.oldRoot, tree, copied, fetcher.signal);
  return stageTree({ ...destination, staging, layout: 'files', entries, copied }, settings, artifact.release);
}

/** What a new directory would lack of the old one, which stays complete. */
async function restOfDirectory(
  { root, binary, link }: Destination,
  listed: readonly TreeEntry[],
  { hashes }: ReleaseSettings,
): Promise<TreeEntry[]> {
  if (link === null) return [];
  const skipped = new Set([PLAN_FILE, inventoryPath(binary), ...listed.map(({ path }) => path)]);
  const rest: TreeEntry[] = [];
  for (const found of await readdir(link.oldRoot, { recursive: true, withFileTypes: true })) {
    const path = relative(link.oldRoot, join(found.parentPath, found.name));
    if (skipped.has(path) || lstatIfThere(join(root, path)) !== null) continue;
    // A copy would be out of date by the stop. The switch takes it along.
    if (found.isFile() && isKeyFile(path) && keyFileKind(path) === 'signing_state') continue;
    const entry = await entryOnDisk(link.oldRoot, path, hashes);
    if (entry !== null) rest.push(entry);
  }
  return rest;
}

async function isOperators(path: string, inRelease: string, { keepFiles }: ReleaseSettings): Promise<boolean> {
  if (!lstatIfThere(path)?.isFile()) return false;
  if (keepFiles?.includes(inRelease)) return true;
  return isProtected(inRelease, keepFiles) && !isLibrary(path) && (await programType(path)) === null;
}

function refused(path: string, why: string): RuntimeError {
  return new RuntimeError('path_refused', `the release may not write ${path}: ${why}`);
}
