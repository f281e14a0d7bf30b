import { lchown, lstat, lutimes, mkdir, open, readlink, rename, rm, rmdir, symlink } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import {
  applyAttributes,
  attributesOf,
  removeDurably,
  renameDurably,
  syncFolder,
  tempBeside,
} from '../../host/atomic-file.ts';
import { HostError, isDiskFull } from '../../host/host-error.ts';
import { linkTextOf, withFile } from '../../host/read-if-there.ts';
import { writePrivateFile } from '../../host/record-file.ts';
import { keptFor } from '../../host/reserve-access.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { readBackupFile } from '../backup/backup-manifest.ts';
import { readPlanRecord, writePlanRecord } from '../cosmovisor/layout.ts';
import { shareLiveFiles } from '../tree/live-files.ts';
import { type ReleasePath, releasePath } from './release-path.ts';

/** The `release.json` of a backup. It is written before the first change, so that an undo knows what to remove. */
export interface ReleaseRecord {
  readonly format: 1;
  readonly link: LinkAsFound;
  /** The binary's new path; null if it already existed. */
  readonly binary: string | null;
  /** The directories that did not exist before, outermost first. */
  readonly folders: readonly string[];
  /** Under Cosmovisor: the `upgrade-info.json` that an undo leaves in each directory; null removes it. */
  readonly plans?: readonly { readonly directory: string; readonly text: string | null }[];
}

export interface LinkAsFound {
  readonly path: string;
  readonly text: string;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeMs: number;
}

const NAME = 'release.json';

/**
 * Moves a downloaded binary to its release path, then points the symlink there. Each step is a rename, and it is safe
 * to repeat at any point.
 * @param acquired the binary's current path: the download, or the release path itself
 * @param plan under Cosmovisor, the `upgrade-info.json` that the release needs before the symlink points to it
 */
export async function switchRelease(
  place: ReleasePath,
  acquired: string,
  backupDir: string,
  plan: string | null,
  { isRollback, keepFiles }: { readonly isRollback: boolean; readonly keepFiles: readonly string[] | undefined },
): Promise<void> {
  const record = (await readRecord(backupDir)) ?? (await writeRecord(place, backupDir, plan !== null));
  await installRelease(place, record, acquired);
  await shareLiveFiles({ from: place.oldRoot, to: place.newRoot, keepFiles }, isRollback);
  if (plan !== null) await writePlanRecord(place.newRoot, plan);
  const { path, uid, gid } = record.link;
  await pointLink({ path, text: place.linkText, uid, gid, mtimeMs: Date.now() });
}

/** Moves a downloaded binary to its release path without changing the symlink. */
export async function installRelease(place: ReleasePath, { folders }: ReleaseRecord, acquired: string): Promise<void> {
  for (const folder of folders) await makeFolderLike(folder, place);
  if (acquired === place.binary) return;
  await renameDurably(acquired, place.binary);
  await syncFolder(dirname(acquired));
}

/** Restores the symlink and removes what the switch created. Does nothing if there was no switch. */
export async function undoRelease(backupDir: string, keepFiles?: readonly string[]): Promise<void> {
  const record = await readRecord(backupDir);
  if (record === null) return;
  for (const { directory, text } of record.plans ?? []) await writePlanRecord(directory, text);
  await rm(tempBeside(record.link.path), { force: true });
  const { path, text } = record.link;
  if ((await linkTextOf(path)) !== text) {
    await shareLiveFiles({ from: resolveLinks(path), to: resolveLinks(resolve(dirname(path), text)), keepFiles }, true);
    await pointLink(record.link);
  }
  const { binary, folders } = record;
  if (binary !== null && (await attributesOf(binary)) !== null) await removeDurably(binary);
  for (const folder of folders.toReversed()) await removeIfEmpty(folder);
}

/** The releases that the symlink pointed to before the attempts of these backups, other than the current one. */
export async function earlierReleases(installPath: string, backupDirs: readonly string[]): Promise<ReleasePath[]> {
  // An unreadable record only means that its release is copied from the backup, or downloaded.
  const records = await Promise.all(backupDirs.map((backupDir) => readRecord(backupDir).catch(() => null)));
  const links = records.flatMap((record) => record?.link ?? []);
  if (links.length === 0) return [];
  const current = await releasePath(installPath, null, 'earlier');
  return links
    .filter(({ path }) => path === current.link)
    .map(({ text }) => {
      const newRoot = resolveLinks(resolve(dirname(current.link), text));
      return { ...current, linkText: text, newRoot, binary: join(newRoot, current.inside), folder: dirname(newRoot) };
    })
    .filter(({ newRoot }) => newRoot !== current.oldRoot);
}

async function writeRecord(place: ReleasePath, backupDir: string, writesPlan: boolean): Promise<ReleaseRecord> {
  const { newRoot: directory } = place;
  const plans = writesPlan && [{ directory, text: (await readPlanRecord(directory))?.text ?? null }];
  const record = { ...(await surveyRelease(place)), ...(plans && { plans }) };
  await keepReleaseRecord(backupDir, record);
  return record;
}

/** The current symlink, and what a switch to this release would create. */
export async function surveyRelease(place: ReleasePath): Promise<ReleaseRecord> {
  const link = await linkAsFound(place.link);
  const binary = (await attributesOf(place.binary)) === null ? place.binary : null;
  const folders: string[] = [];
  for (let at = dirname(place.binary); at !== place.folder && (await attributesOf(at)) === null; at = dirname(at)) {
    folders.unshift(at);
  }
  return { format: 1, link, binary, folders };
}

/** Writes the record that `undoRelease` uses. */
export async function keepReleaseRecord(backupDir: string, record: ReleaseRecord): Promise<void> {
  await writePrivateFile(join(backupDir, NAME), `${JSON.stringify(record, null, 2)}\n`);
}

function readRecord(backupDir: string): Promise<ReleaseRecord | null> {
  const isValid = ({ format, folders }: ReleaseRecord): boolean => format === 1 && Array.isArray(folders);
  return readBackupFile(join(backupDir, NAME), isValid, unreadable);
}

/** Creates a directory with the owner and mode of its counterpart in the current release. */
async function makeFolderLike(folder: string, { oldRoot, newRoot, inside }: ReleasePath): Promise<void> {
  await mkdir(folder, { mode: 0o700 }).catch(nullOn('EEXIST'));
  const like = inside === '' ? dirname(oldRoot) : join(oldRoot, relative(newRoot, folder));
  const attributes = await attributesOf(like);
  await withFile(open(folder, 'r'), async (handle) => {
    if (attributes !== null) {
      const { mode, uid, gid } = attributes;
      await applyAttributes(handle, { mode, uid, gid });
    }
    await handle.sync();
  });
  await syncFolder(dirname(folder));
}

/** A symlink can't be edited, so a new one is created next to it and renamed over it. */
export async function pointLink({ path, text, uid, gid, mtimeMs }: LinkAsFound): Promise<void> {
  const temp = tempBeside(path);
  await rm(temp, { force: true });
  try {
    await symlink(text, temp);
  } catch (error) {
    const kept = isDiskFull(error) ? keptFor(path) : null;
    if (kept === null || (await linkTextOf(kept)) !== text) throw error;
    await rename(kept, temp);
  }
  const made = await lstat(temp);
  if (made.uid !== uid || made.gid !== gid) await lchown(temp, uid, gid);
  await lutimes(temp, mtimeMs / 1000, mtimeMs / 1000);
  await renameDurably(temp, path);
  if ((await linkTextOf(path)) === text) return;
  throw new HostError('link_not_replaced', `${path} was pointed to ${text} but reads back differently: check the disk`);
}

/** Keeps a directory that someone has added files to. */
export async function removeIfEmpty(folder: string): Promise<void> {
  if ((await rmdir(folder).catch(nullOn('ENOENT', 'ENOTEMPTY'))) === null) return;
  await syncFolder(dirname(folder));
}

function unreadable(path: string): HostError {
  const sentence = `${path} can't be parsed, so the symlink was not changed: restore it manually`;
  return new HostError('backup_corrupt', sentence);
}

export async function linkAsFound(path: string): Promise<LinkAsFound> {
  const { uid, gid, mtimeMs } = await lstat(path);
  return { path, text: await readlink(path), uid, gid, mtimeMs };
}
