import { dirname, join } from 'node:path';
import { replaceFile, syncFolder } from '../../../host/atomic-file.ts';
import { checksumOf } from '../../../host/file-hash.ts';
import { explainingHostErrors, HostError } from '../../../host/host-error.ts';
import { makeListable } from '../../../host/listable-directory.ts';
import { namesInFolder, readTextIfThere } from '../../../host/read-if-there.ts';
import { BACKUP_FILE_MODE } from '../../backup/backup-manifest.ts';
import type { ContainerView, ImageView } from '../api/docker-api.ts';

/** A container as it was before an attempt, and its image: enough to recreate it. */
export interface ContainerBackup {
  readonly format: 1;
  readonly container: ContainerView;
  readonly image: ImageView;
  /** Digest of the image, as `RuntimeStatus` reports it. */
  readonly imageChecksum: string;
}

/** A backup and its directory, whose name is the attempt's id. */
export interface KeptBackup {
  readonly dir: string;
  readonly backup: ContainerBackup;
}

/** The backup with a checksum of its text, to detect corruption. */
interface Sealed {
  readonly checksum: string;
  readonly backup: ContainerBackup;
}

const NAME = 'container.json';

/** Writes `{backupDir}/container.json` durably. The backup's manifest is written after it. */
export async function writeContainerBackup(backupDir: string, backup: ContainerBackup): Promise<void> {
  const path = join(backupDir, NAME);
  await explainingHostErrors(`back up to ${backupDir}`, async () => {
    await makeListable(backupDir);
    await syncFolder(dirname(backupDir)); // the directory entry must be durable before its contents
    const sealed: Sealed = { checksum: sealOf(backup), backup };
    await writeBackupFile(path, sealed);
  });
}

/** Writes a JSON file of a backup. Only the agent may read it, since it may contain secrets. */
export function writeBackupFile(path: string, content: unknown): Promise<void> {
  const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  return replaceFile(path, `${JSON.stringify(content)}\n`, { mode: BACKUP_FILE_MODE, ...owner });
}

/** Null when the backup has no such file. @throws HostError `backup_corrupt` when it is damaged */
export async function readBackupFile<T>(path: string): Promise<T | null> {
  const text = await readTextIfThere(path);
  try {
    return text === null ? null : (JSON.parse(text) as T);
  } catch (error) {
    throw corrupt(path, error);
  }
}

/** The container of a backup; null when the backup has none. @throws HostError `backup_corrupt` when it is damaged */
async function readContainerBackup(backupDir: string): Promise<ContainerBackup | null> {
  const path = join(backupDir, NAME);
  const text = await readTextIfThere(path);
  if (text === null) return null;
  try {
    const { checksum, backup } = JSON.parse(text) as Sealed;
    if (backup.format === 1 && checksum === sealOf(backup)) return backup;
  } catch (error) {
    throw corrupt(path, error);
  }
  throw corrupt(path);
}

/** @throws HostError `backup_corrupt` when there is none or it is damaged */
export async function requireContainerBackup(backupDir: string): Promise<ContainerBackup> {
  const backup = await readContainerBackup(backupDir);
  if (backup !== null) return backup;
  throw new HostError(
    'backup_corrupt',
    `there is no complete container backup in ${backupDir}, so nothing can be restored from it`,
  );
}

/** All readable backups in a directory. Damaged ones are skipped. */
export async function keptBackups(backupRoot: string): Promise<KeptBackup[]> {
  const dirs = (await namesInFolder(backupRoot)).map((name) => join(backupRoot, name));
  const found = await Promise.all(dirs.map(async (dir) => ({ dir, backup: await readableBackup(dir) })));
  return found.filter((kept): kept is KeptBackup => kept.backup !== null);
}

/** Null also when it is damaged. */
export async function readableBackup(backupDir: string): Promise<ContainerBackup | null> {
  try {
    return await readContainerBackup(backupDir);
  } catch (error) {
    if (error instanceof HostError && error.code === 'backup_corrupt') return null;
    throw error;
  }
}

/** The backup from which a clone with these arguments is created. @param args null keeps them */
export function withArgs(backup: ContainerBackup, args: readonly string[] | null | undefined): ContainerBackup {
  if (!args) return backup;
  return { ...backup, container: { ...backup.container, Config: { ...backup.container.Config, Cmd: [...args] } } };
}

function sealOf(backup: ContainerBackup): string {
  return checksumOf(JSON.stringify(backup));
}

function corrupt(path: string, cause?: unknown): HostError {
  return new HostError('backup_corrupt', `the backup ${path} is corrupt, so nothing is restored from it`, {
    cause,
  });
}
