import { join } from 'node:path';
import { attributesOf, type FileAttributes, removeDurably } from '../../host/atomic-file.ts';
import { type ExtendedAttributes, extendedAttributesOf } from '../../host/extended-attributes.ts';
import { hashFileIfThere } from '../../host/file-hash.ts';
import { HostError } from '../../host/host-error.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { parseJson, writePrivateFile } from '../../host/record-file.ts';

/** `{data_dir}/.upgrade-backup/{attempt_id}/manifest.json`. It is written last, so it marks a complete backup. */
export interface BackupManifest {
  readonly format: 1;
  /** Null if the artifact is an image, which Docker stores. */
  readonly artifact: BackedUpFile | null;
  /** The identity of the release, if it is not the binary's checksum because the release has further files. */
  readonly releaseChecksum?: string;
  readonly configs: readonly BackedUpFile[];
}

/** A file as it was before the upgrade. */
export interface BackedUpFile {
  /** As the command or the agent's configuration names it. */
  readonly path: string;
  /** The file behind it when it was a link. */
  readonly realPath: string;
  /** `null`: there was no such file, an undo removes it. */
  readonly content: BackedUpContent | null;
}

export interface BackedUpContent {
  /** The copy's path, relative to the backup directory. */
  readonly copy: string;
  /** `sha256:<hex>` of the original when it was backed up, and of the copy as it was read back from the disk. */
  readonly originalChecksum: string;
  readonly copyChecksum: string;
  readonly attributes: Required<FileAttributes>;
  /** An empty file that stores the owner, mode, ACL and extended attributes; relative to the backup directory. */
  readonly attributesCopy: string;
  /** The original's ACL and extended attributes, which the empty file and the restored file must both match. */
  readonly extended: ExtendedAttributes;
}

const NAME = 'manifest.json';
/** Only the agent can read the copies, because configs may contain secrets. */
export const BACKUP_FILE_MODE = 0o600;

/** Writes the manifest: the last step of a backup. */
export async function writeBackupManifest(backupDir: string, manifest: BackupManifest): Promise<void> {
  await writePrivateFile(join(backupDir, NAME), `${JSON.stringify(manifest, null, 2)}\n`);
}

/** Makes a backup incomplete, durably. */
export function removeBackupManifest(backupDir: string): Promise<void> {
  return removeDurably(join(backupDir, NAME));
}

/**
 * Reads a backup's manifest; null when there is none (the backup was never finished).
 * @throws HostError `backup_corrupt` if it can't be parsed
 */
export function readBackupManifest(backupDir: string): Promise<BackupManifest | null> {
  return readBackupFile<BackupManifest>(
    join(backupDir, NAME),
    ({ format, configs, artifact }) => format === 1 && Array.isArray(configs) && artifact !== undefined,
    (path) => corrupt(path, 'it is not JSON, or not a backup manifest of format 1'),
  );
}

/**
 * The three-way check: the original's recorded checksum, the copy's recorded checksum and the copy's current checksum
 * must be equal. The stored attributes must also match the recorded ones.
 * @throws HostError `backup_corrupt`: nothing may be restored from it
 */
export async function checkThreeWay(backupDir: string, content: BackedUpContent): Promise<void> {
  const path = join(backupDir, content.copy);
  const now = await hashFileIfThere(path);
  if (now === null) throw corrupt(path, 'the copy is missing');
  if (content.originalChecksum !== content.copyChecksum || content.copyChecksum !== now) {
    throw corrupt(
      path,
      `the original was ${content.originalChecksum}, the copy was ${content.copyChecksum} and is ${now} now`,
    );
  }
  await checkKeptAttributes(join(backupDir, content.attributesCopy), content);
}

async function checkKeptAttributes(path: string, { attributes, extended }: BackedUpContent): Promise<void> {
  const now = await attributesOf(path);
  if (now === null) throw corrupt(path, 'the file that stores owner, mode and attributes is missing');
  const same = now.mode === attributes.mode && now.uid === attributes.uid && now.gid === attributes.gid;
  if (same && (await extendedAttributesOf(path)).checksum === extended.checksum) return;
  throw corrupt(path, 'its owner, mode or attributes have changed');
}

/** Whether the backup is complete: it has a manifest and every copy matches it. */
export async function isBackupWhole(backupDir: string): Promise<boolean> {
  try {
    const manifest = await readBackupManifest(backupDir);
    if (manifest === null) return false;
    for (const file of [manifest.artifact, ...manifest.configs]) {
      if (file?.content) await checkThreeWay(backupDir, file.content);
    }
    return true;
  } catch (error) {
    return unlessCorrupt(error) ?? false;
  }
}

function corrupt(path: string, why: string): HostError {
  return new HostError('backup_corrupt', `the backup ${path} can't be trusted, so nothing is restored from it: ${why}`);
}

/** For `catch`: skips a damaged backup, because another backup or the network may have the release. */
export function unlessCorrupt(error: unknown): null {
  if (error instanceof HostError && error.code === 'backup_corrupt') return null;
  throw error;
}

export function damagedBackup(path: string): HostError {
  return new HostError('backup_corrupt', `the backup ${path} is missing or damaged, so nothing is restored from it`);
}

/** A JSON record of a backup, or null if there is none. Throws `backup_corrupt` if it is damaged. */
export async function readBackupFile<T>(
  path: string,
  isValid: (record: T) => boolean = () => true,
  damaged: (path: string) => HostError = damagedBackup,
): Promise<T | null> {
  const text = await readTextIfThere(path);
  if (text === null) return null;
  const record = parseJson<T>(text);
  if (record === null || !isValid(record)) throw damaged(path);
  return record;
}

/** A component's backups, one directory per attempt (spec "Backup Directory"). */
export function backupRoot(dataDir: string): string {
  return join(dataDir, '.upgrade-backup');
}

/** The directory that holds a component's `.upgrade-backup`. */
export function backupHomeOf(component: {
  readonly dataDir: string;
  readonly backupHome?: string | undefined;
}): string {
  return component.backupHome ?? component.dataDir;
}
