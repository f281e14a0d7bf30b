import { dirname, join } from 'node:path';
import { syncFolder } from '../../../host/atomic-file.ts';
import { checksumOf } from '../../../host/file-hash.ts';
import { explainingHostErrors, HostError } from '../../../host/host-error.ts';
import { makeListable } from '../../../host/listable-directory.ts';
import { namesInFolder } from '../../../host/read-if-there.ts';
import { writeJson } from '../../../host/record-file.ts';
import { readBackupFile, unlessCorrupt } from '../../backup/backup-manifest.ts';
import type { ContainerView, ImageView } from '../api/docker-api.ts';

/** A container as it was before an attempt, and its image: enough to recreate it. */
export interface ContainerBackup {
  readonly format: 1;
  readonly container: ContainerView;
  readonly image: ImageView;
  /** Digest of the image, as `RuntimeStatus` reports it. */
  readonly imageChecksum: string;
  /** Set if the attempt is a rollback, with the id of the attempt that it undoes where that is known. */
  readonly rollback?: { readonly undoes: string | null };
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
    await writeJson(path, sealed);
  });
}

/** The container of a backup; null when the backup has none. @throws HostError `backup_corrupt` when it is damaged */
async function readContainerBackup(backupDir: string): Promise<ContainerBackup | null> {
  const isIntact = ({ checksum, backup }: Partial<Sealed>): boolean =>
    backup?.format === 1 && checksum === sealOf(backup);
  return (await readBackupFile(join(backupDir, NAME), isIntact))?.backup ?? null;
}

/** @throws HostError `backup_corrupt` when there is none or it is damaged */
export async function keptIn(backupDir: string): Promise<KeptBackup> {
  const backup = await readContainerBackup(backupDir);
  if (backup !== null) return { dir: backupDir, backup };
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
  return readContainerBackup(backupDir).catch(unlessCorrupt);
}

/** The backup from which a clone with these arguments is created. @param args null keeps them */
export function withArgs(backup: ContainerBackup, args: readonly string[] | null | undefined): ContainerBackup {
  if (!args) return backup;
  return { ...backup, container: { ...backup.container, Config: { ...backup.container.Config, Cmd: [...args] } } };
}

function sealOf(backup: ContainerBackup): string {
  return checksumOf(JSON.stringify(backup));
}
