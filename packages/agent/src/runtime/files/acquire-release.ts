import { rm } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { attributesOf, type FileAttributes, ownIds, renameDurably } from '../../host/atomic-file.ts';
import { programType } from '../../host/file-type.ts';
import { explainingHostErrors } from '../../host/host-error.ts';
import { partBeside } from '../../host/part-file.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { type ArchiveEntry, type ArchiveToRead, readMember } from '../artifacts/archive/archive-entry.ts';
import { isDebianPackage } from '../artifacts/archive/archive-format.ts';
import { unlessCorrupt } from '../backup/backup-manifest.ts';
import { copyDurably, findInBackups } from '../backup/file-backup.ts';
import {
  type AcquireOptions,
  knownChecksum,
  RuntimeError,
  type WantedArtifact,
  type WantedFile,
} from '../contract/runtime-adapter.ts';
import { Fetcher, fetchedPath } from '../kinds/fetcher.ts';
import { debOfBackup } from '../kinds/package/debian-package.ts';
import { stagePackage } from '../kinds/package/stage-package.ts';
import { releaseBackupsOf } from '../kinds/release-backup.ts';
import type { ReleaseSettings } from '../kinds/release-kind.ts';
import { destinationOfBackup, stageBackup } from '../kinds/tree/stage-backup.ts';
import { stageDirectory } from '../kinds/tree/stage-directory.ts';
import { type MainFile, stageFiles } from '../kinds/tree/stage-files.ts';
import { claimedRelease } from '../tree/inventory.ts';
import { isSharedDirectory } from '../tree/shared-directory.ts';
import { isDocument, isLibrary, lstatIfThere, someOf } from '../tree/tree-entry.ts';
import { versionedRelease } from './versioned-release.ts';

/**
 * Notices that an archive has new versions of files that are installed next to the binary. Installing only the binary
 * would then leave the node with a mix of two releases.
 */
async function changedCompanion(
  archive: ArchiveToRead,
  entry: ArchiveEntry,
  member: string,
  { installPath, hashes }: ReleaseSettings,
): Promise<WantedFile[]> {
  const path = relative(`/${dirname(member)}`, `/${entry.name}`);
  if (isDocument(path) || (path.startsWith('../') && !isLibrary(path))) return [];
  const installed = join(dirname(resolveLinks(installPath)), path);
  if (!lstatIfThere(installed)?.isFile()) return [];
  // In /usr/local/bin, another program of the archive is a tool, or a component with rollouts of its own.
  if (isSharedDirectory(dirname(installed)) && !isLibrary(path) && (await programType(installed)) !== null) return [];
  const isSame = (await readMember(archive, entry, null)) === (await hashes.of(installed));
  return isSame ? [] : [{ path: installed, member: entry.name, url: '', checksum: '' }];
}

/** One acquisition of a release. */
export interface Acquisition {
  readonly artifact: WantedArtifact;
  /** The path of a single binary until it is installed. Other kinds are staged in a directory. */
  readonly target: string;
  readonly settings: ReleaseSettings;
  readonly options: AcquireOptions;
}

/**
 * Gets a release from a backup, or else from the network, and decides what kind it is.
 * @returns its identity
 * @throws RuntimeError `artifact_unavailable` without an address, and those of downloading, unpacking and staging
 */
export async function acquireRelease(job: Acquisition): Promise<string> {
  const { artifact, target, settings, options } = job;
  const attributes = await attributesToGive(settings.installPath);
  const fetcher = new Fetcher(artifact, settings, attributes, options);
  const known = knownChecksum(artifact);
  if (known !== null && (await stageFromBackups(job, known))) return known;
  const kept = known === null || artifact.files ? null : await findInBackups(options.backupDirs, known);
  if (known !== null && kept !== null) {
    await explainingHostErrors(`copy ${kept} to ${target}`, async () => {
      await copyDurably(kept, partBeside(target), attributes);
      await renameDurably(partBeside(target), target);
    });
    return withListedFiles(job, { path: target, checksum: known, archive: null }, fetcher);
  }
  requireUrl(artifact);
  try {
    return await explainingHostErrors(`stage ${artifact.url}`, () => download(job, fetcher));
  } finally {
    await rm(fetchedPath(target), { force: true });
  }
}

/** @throws RuntimeError `artifact_unavailable` */
export function requireUrl({ url, installedChecksum, checksum }: WantedArtifact): void {
  if (url !== '') return;
  throw new RuntimeError(
    'artifact_unavailable',
    `no backup contains ${installedChecksum ?? checksum} and no URL is known for it: provide the URL of that version`,
  );
}

async function download(job: Acquisition, fetcher: Fetcher): Promise<string> {
  const { target, settings, options } = job;
  const versioned = await versionedRelease(job.artifact, settings);
  const { artifact } = versioned ?? job;
  const { member, layout, url } = artifact;
  const stage = (main: MainFile, files = artifact.files ?? []): Promise<string> =>
    versioned ? stageFiles(main, { ...artifact, files }, fetcher, settings) : withListedFiles(job, main, fetcher);
  // After a crash, a binary at `target` would be installed in place.
  const fetched = member === null && versioned === null ? target : fetchedPath(target);
  await fetcher.download(artifact, fetched);
  if (layout === 'package' || (layout === undefined && (await isDebianPackage(fetched)))) {
    return (await stagePackage(fetched, artifact, settings, options.signal)).checksum;
  }
  if (member === null) return stage({ path: fetched, checksum: artifact.checksum, archive: null });
  const archive = { path: fetched, url, signal: options.signal };
  if (layout === 'directory') return stageDirectory(archive, member, artifact, settings);
  const isUnspecified = layout === undefined && artifact.files === undefined;
  const changed: WantedFile[] = [];
  const onOtherFile = async (entry: ArchiveEntry): Promise<void> => {
    changed.push(...(await changedCompanion(archive, entry, member, settings)));
  };
  const compares = isUnspecified && (artifact.release === undefined || versioned !== null);
  const checksum = await fetcher.unpack({ archive: fetched, url, member, target, ...(compares && { onOtherFile }) });
  const isWhole = versioned?.hasSameShape === true && changed.length > 0;
  if (isWhole || (isUnspecified && (await programType(target)) === 'script')) {
    await rm(target);
    return stageDirectory(archive, member, artifact, settings);
  }
  if (versioned === null && changed.length > 0) {
    throw new RuntimeError(
      'release_has_more',
      `${url} also changes ${someOf(changed.map(({ path }) => path))}, which would keep the old content next to the new binary: set "layout: directory" in the manifest or list the files in "target_files", or set "layout: file" to install only the binary`,
    );
  }
  return stage({ path: target, checksum, archive: fetched }, artifact.files ?? changed);
}

/** A binary that replaces a release of several files is staged too, because the old inventory must go with it. */
async function withListedFiles({ artifact, settings }: Acquisition, main: MainFile, fetcher: Fetcher): Promise<string> {
  const inventory = (await claimedRelease(settings.installPath, settings.hashes))?.inventory;
  if (artifact.files || (inventory && artifact.release === undefined))
    return stageFiles(main, artifact, fetcher, settings);
  await settings.hashes.learn(main.path, main.checksum);
  return main.checksum;
}

/**
 * A damaged backup is skipped if another has the release. The binary alone is no substitute, though.
 * @throws HostError `backup_corrupt` if all that have it are damaged, and it cannot be downloaded either
 */
async function stageFromBackups(
  { artifact, target, settings, options }: Acquisition,
  checksum: string,
): Promise<boolean> {
  let damage: unknown = null;
  for (const { backupDir, backup } of await releaseBackupsOf(options.backupDirs, checksum)) {
    try {
      if (backup.kind === 'package') {
        await copyDurably(await debOfBackup(backupDir, backup), target, await attributesToGive(settings.installPath));
        await stagePackage(target, backup, settings, options.signal);
        return true;
      }
      const destination = destinationOfBackup(backup, settings.installPath);
      if (destination === null) continue;
      await stageBackup(backupDir, backup, destination, settings, options.signal);
      return true;
    } catch (error) {
      damage = unlessCorrupt(error) ?? error;
    }
  }
  if (damage !== null && artifact.layout === undefined && artifact.files === undefined) throw damage;
  return false;
}

/** The owner and mode of the replaced binary, or the agent's user and 0755 if there is none. */
async function attributesToGive(installPath: string): Promise<FileAttributes> {
  const old = await attributesOf(installPath);
  if (old !== null) return { mode: old.mode, uid: old.uid, gid: old.gid };
  return { mode: 0o755, ...ownIds() };
}
