import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isWithin } from '../../../host/resolve-links.ts';
import { type ArchiveToRead, archiveRefused, memberMissing } from '../../artifacts/archive/archive-entry.ts';
import { unpackTree } from '../../artifacts/archive/unpack-tree.ts';
import { RuntimeError, type WantedArtifact } from '../../contract/runtime-adapter.ts';
import { inventoryPath } from '../../tree/inventory.ts';
import { makeStaging, stagingIn, stagingPaths } from '../../tree/staged-release.ts';
import { lstatIfThere, markData, type TreeEntry } from '../../tree/tree-entry.ts';
import type { ReleaseSettings } from '../release-kind.ts';
import { type Destination, installedRoot, linkedDestination, pathInRelease, stagingPlace } from './destination.ts';
import { stageTree } from './stage-tree.ts';

/**
 * Stages a whole archive as the node's new directory.
 * @param member the program that the service starts
 * @returns the release's identity
 */
export async function stageDirectory(
  archive: ArchiveToRead,
  member: string,
  { release }: WantedArtifact,
  settings: ReleaseSettings,
): Promise<string> {
  const { installPath } = settings;
  // Which directory it replaces is known only once it is unpacked.
  const first = stagingIn(dirname(archive.path), installPath);
  await makeStaging(first);
  const unpacked = join(first, 'archive');
  await rename(stagingPaths(first).tree, unpacked);
  const all = await unpackTree(archive, unpacked);
  requireMember(archive.url, member, all);
  const inside = pathInRelease(member, all);
  const destination: Destination = release
    ? await linkedDestination(settings, release, inside)
    : { root: installedRoot(installPath, inside), binary: inside, link: null };
  const { binary } = destination;
  if (!`/${member}`.endsWith(`/${binary}`) || binary.length < inside.length) {
    throw archiveRefused(
      archive.url,
      `its binary is at ${inside}, but the service starts ${binary} of the directory: correct "member", or list the files in "target_files"`,
    );
  }
  const top = member.slice(0, -binary.length);
  const entries = all
    .filter(({ path }) => path.startsWith(top) && path !== `${top}${inventoryPath(binary)}`)
    .map((entry) => ({ ...entry, path: entry.path.slice(top.length) }));
  const outside = entries.find(
    (entry) => entry.type === 'link' && !isWithin('/top', join('/top', dirname(entry.path), entry.target)),
  );
  if (outside) throw archiveRefused(archive.url, `"${top}${outside.path}" is a symlink that leads out of ${top}`);
  await rename(join(unpacked, top), stagingPaths(first).tree);
  await rm(unpacked, { recursive: true, force: true });
  const staging = stagingIn(await stagingPlace(destination, 'directory'), installPath);
  if (lstatIfThere(dirname(staging))?.dev !== lstatIfThere(first)?.dev) {
    throw new RuntimeError(
      'other_file_system',
      `${dirname(first)} and ${dirname(staging)} are on separate file systems: a rename can't reach one from the other`,
    );
  }
  if (staging !== first) await rename(first, staging);
  const marked = await markData(stagingPaths(staging).tree, { entries, binary }, settings.keepFiles);
  return stageTree({ ...destination, staging, layout: 'directory', entries: marked }, settings, release);
}

function requireMember(url: string, member: string, entries: readonly TreeEntry[]): void {
  const found = entries.find(({ path }) => path === member);
  if (found?.type === 'file') return;
  if (found) throw archiveRefused(url, `"${member}" is a ${found.type}, not a regular file: name the file itself`);
  const files = entries.filter((entry) => entry.type === 'file');
  const programsFirst = files.toSorted((a, b) => Number(b.executable) - Number(a.executable));
  throw memberMissing(
    url,
    member,
    programsFirst.map(({ path }) => path),
  );
}
