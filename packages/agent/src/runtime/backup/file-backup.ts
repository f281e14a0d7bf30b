import { constants } from 'node:fs';
import { copyFile, open, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import {
  applyAttributes,
  attributesOf,
  type FileAttributes,
  followLinks,
  ownIds,
  removeDurably,
  renameDurably,
  syncFolder,
  tempBeside,
} from '../../host/atomic-file.ts';
import { copyAttributes, type ExtendedAttributes, extendedAttributesOf } from '../../host/extended-attributes.ts';
import { type FileHashes, hashFile, hashFileIfThere } from '../../host/file-hash.ts';
import { type RoomNeeded, requireRoom } from '../../host/free-space.ts';
import { explainingHostErrors, HostError, isDiskFull } from '../../host/host-error.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { sizeOf, withFile } from '../../host/read-if-there.ts';
import { requireReplaceable } from '../../host/replaceable.ts';
import { keptFor } from '../../host/reserve-access.ts';
import { trackStep } from '../../host/work-progress.ts';
import { identifyRelease } from '../tree/inventory.ts';
import {
  BACKUP_FILE_MODE,
  type BackedUpContent,
  type BackedUpFile,
  type BackupManifest,
  checkThreeWay,
  readBackupManifest,
  unlessCorrupt,
  writeBackupManifest,
} from './backup-manifest.ts';
import { makePrivately } from './private-copies.ts';

interface FilesToBackUp {
  readonly backupDir: string;
  /** Null if the artifact is not a file. */
  readonly artifactPath: string | null;
  readonly configPaths: readonly string[];
  readonly hashes: FileHashes;
  readonly signal: AbortSignal;
}

const FOLDERS = ['binaries', 'configs', 'attributes/binaries', 'attributes/configs'];

/** Checks that the files can be replaced, and that there is room for their copies. Changes nothing. @throws HostError */
export async function requireBackupPossible({
  backupDir,
  artifactPath,
  configPaths,
}: Omit<FilesToBackUp, 'hashes' | 'signal'>): Promise<void> {
  const paths = artifactPath === null ? configPaths : [artifactPath, ...configPaths];
  for (const path of paths) await requireReplaceable(await followLinks(path));
  await explainingHostErrors(`back up to ${backupDir}`, async () => {
    const bytes = (await Promise.all(paths.map(sizeOf))).reduce((sum, size) => sum + size, 0);
    const backup = { folder: backupDir, bytes, files: 8 + 2 * paths.length };
    await requireRoom([backup, ...(artifactPath === null ? [] : [await roomForNext(artifactPath)])]);
  });
}

/** Copies the artifact and configs to `backupDir`, verifies each copy, and writes the manifest last. Idempotent. */
export async function backUpFiles(wanted: FilesToBackUp): Promise<void> {
  const { backupDir, artifactPath } = wanted;
  await requireBackupPossible(wanted);
  await explainingHostErrors(`back up to ${backupDir}`, async () => {
    for (const folder of FOLDERS) await makeListable(join(backupDir, folder));
    for (const folder of [...FOLDERS, 'attributes', '.', '..', '../..']) await syncFolder(join(backupDir, folder));
    const artifact =
      artifactPath === null ? null : await backUp(wanted, artifactPath, join('binaries', basename(artifactPath)));
    const configs: BackedUpFile[] = [];
    for (const [index, path] of wanted.configPaths.entries()) {
      configs.push(await backUp(wanted, path, join('configs', distinctName(wanted.configPaths, index))));
    }
    for (const folder of ['attributes/binaries', 'attributes/configs']) await syncFolder(join(backupDir, folder));
    const release = artifactPath === null ? null : await identifyRelease(artifactPath, wanted.hashes);
    const identity = release?.inventory && { releaseChecksum: release.checksum };
    await writeBackupManifest(backupDir, { format: 1, artifact, ...identity, configs });
  });
}

/**
 * Restores one file's content, owner, mode, ACL, extended attributes and time, or removes it if it did not exist. Does
 * nothing if the file is unchanged. Safe to repeat at any point.
 * @throws HostError `backup_corrupt`
 */
export async function restoreFile(backupDir: string, file: BackedUpFile): Promise<void> {
  await explainingHostErrors(`restore ${file.path}`, async () => {
    await rm(tempBeside(file.realPath), { force: true });
    if (file.content === null) {
      if ((await attributesOf(file.realPath)) !== null) await removeDurably(file.realPath);
      return;
    }
    await checkThreeWay(backupDir, file.content);
    if (await isAsBefore(file.realPath, file.content)) return;
    const { attributesCopy, originalChecksum } = file.content;
    await renameDurably(await copyToRestore(backupDir, file.realPath, file.content), file.realPath);
    if (await isAsBefore(file.realPath, file.content)) return;
    const restored = await hashFileIfThere(file.realPath);
    const sentence =
      restored === originalChecksum
        ? `${file.path} was restored but not with the owner, mode and attributes it had: compare it with ${join(backupDir, attributesCopy)}`
        : `${file.path} was restored but reads back as ${restored ?? 'nothing'} instead of ${originalChecksum}: check the disk`;
    throw new HostError('restore_failed', sentence);
  });
}

/** A copy next to `path`. On a full disk it is the original itself, if the reserve has kept it unchanged. */
async function copyToRestore(backupDir: string, path: string, content: BackedUpContent): Promise<string> {
  const { copy, attributesCopy, attributes } = content;
  const temp = tempBeside(path);
  try {
    await copyDurably(join(backupDir, copy), temp, { ...attributes, allOf: join(backupDir, attributesCopy) });
    return temp;
  } catch (error) {
    const kept = isDiskFull(error) ? keptFor(path) : null;
    if (kept === null || !(await isAsBefore(kept, content))) throw error;
    return kept;
  }
}

/** @throws HostError `backup_corrupt` if there is no complete backup in `backupDir` */
export async function requireBackup(backupDir: string): Promise<BackupManifest> {
  const manifest = await readBackupManifest(backupDir);
  if (manifest !== null) return manifest;
  throw new HostError(
    'backup_corrupt',
    `there is no complete backup in ${backupDir}, so nothing can be restored from it`,
  );
}

/** Path of the copy with this checksum in one of the backups, newest first; null when none has it. */
export async function findInBackups(backupDirs: readonly string[], checksum: string): Promise<string | null> {
  for (const backupDir of backupDirs) {
    const content = (await readBackupManifest(backupDir).catch(unlessCorrupt))?.artifact?.content;
    if (content?.originalChecksum !== checksum) continue;
    const path = join(backupDir, content.copy);
    if ((await hashFileIfThere(path)) === checksum) return path;
  }
  return null;
}

/** `allOf`: a file whose owner, mode, ACL and extended attributes are also copied. */
interface CopyAttributes extends FileAttributes {
  readonly allOf?: string;
}

/** Copies a file, replacing `to`. Content and attributes are durable when it resolves. */
export async function copyDurably(from: string, to: string, attributes: CopyAttributes): Promise<void> {
  await rm(to, { force: true });
  try {
    const copying = copyFile(from, to, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
    await trackStep(`copy ${from} to ${to}`, copying, () => sizeOf(to));
    if (attributes.allOf !== undefined) await copyAttributes(attributes.allOf, to);
    await withFile(open(to, 'r'), async (file) => {
      await applyAttributes(file, attributes);
      await file.sync();
    });
  } catch (error) {
    await rm(to, { force: true });
    throw error;
  }
}

async function backUp(wanted: FilesToBackUp, path: string, copy: string): Promise<BackedUpFile> {
  wanted.signal.throwIfAborted();
  const realPath = await followLinks(path);
  const attributes = await attributesOf(realPath);
  const originalChecksum = await wanted.hashes.of(realPath);
  if (attributes === null || originalChecksum === null) return { path, realPath, content: null };
  const target = join(wanted.backupDir, copy);
  await makePrivately(wanted.backupDir, target, (part) =>
    copyDurably(realPath, part, { mode: BACKUP_FILE_MODE, ...ownIds() }),
  );
  const copyChecksum = await hashFile(target, wanted.signal);
  if (copyChecksum !== originalChecksum) {
    throw new HostError('backup_failed', `${path} changed while it was copied, or the disk of ${target} is faulty`);
  }
  const kept = await keepAttributes(wanted, realPath, copy);
  return { path, realPath, content: { copy, originalChecksum, copyChecksum, attributes, ...kept } };
}

/**
 * Stores the owner, mode, ACL and extended attributes on an empty file, because the copies belong to the agent. If the
 * backup's file system can't store them, this fails well before the stop.
 */
async function keepAttributes(
  { backupDir }: FilesToBackUp,
  realPath: string,
  copy: string,
): Promise<Pick<BackedUpContent, 'attributesCopy' | 'extended'>> {
  const attributesCopy = join('attributes', copy);
  const holder = join(backupDir, attributesCopy);
  await rm(holder, { force: true });
  await withFile(open(holder, 'wx', 0o600), async (file) => {
    await copyAttributes(realPath, holder);
    await file.sync();
  });
  const extended = await extendedAttributesOf(realPath);
  await requireSameAttributes(realPath, holder, extended);
  return { attributesCopy, extended };
}

/** @throws HostError `attributes_unsupported` if the attributes of `path` differ from the original's */
export async function requireSameAttributes(original: string, path: string, wanted: ExtendedAttributes): Promise<void> {
  const { names, checksum } = await extendedAttributesOf(path);
  if (checksum === wanted.checksum) return;
  const has = (list: readonly string[]) => (list.length === 0 ? 'none' : list.join(', '));
  throw new HostError(
    'attributes_unsupported',
    `the extended attributes of ${original} (${has(wanted.names)}) can't be preserved in ${path} (${has(names)}): its file system or this host's security policy changes them`,
  );
}

async function isAsBefore(path: string, content: BackedUpContent): Promise<boolean> {
  const now = await attributesOf(path);
  const { mode, uid, gid } = content.attributes;
  if (now === null || now.mode !== mode || now.uid !== uid || now.gid !== gid) return false;
  if ((await hashFileIfThere(path)) !== content.originalChecksum) return false;
  return (await extendedAttributesOf(path)).checksum === content.extended.checksum;
}

/** `config.toml`; the second one of that name is `2-config.toml`. */
function distinctName(paths: readonly string[], index: number): string {
  const name = basename(paths[index] ?? '');
  const earlier = paths.slice(0, index).filter((path) => basename(path) === name).length;
  return earlier === 0 ? name : `${earlier + 1}-${name}`;
}

/**
 * Estimates that the new version needs as much space as the old one. Downloading and unpacking check again with the
 * real sizes.
 */
async function roomForNext(artifactPath: string): Promise<RoomNeeded> {
  const realPath = await followLinks(artifactPath);
  return { folder: dirname(realPath), bytes: await sizeOf(realPath), files: 4 };
}
