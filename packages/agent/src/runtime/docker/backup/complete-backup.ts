import { constants } from 'node:fs';
import { access, stat, utimes } from 'node:fs/promises';
import type { ReserveBuilder } from '../../../host/disk-reserve.ts';
import { readBackupManifest } from '../../backup/backup-manifest.ts';
import type { DockerApi } from '../api/docker-api.ts';
import type { KeptBackup } from './container-backup.ts';
import { saveImage } from './saved-image.ts';
import { savedLayerHasFiles, saveLayer } from './saved-layer.ts';
import { saveNetworks } from './saved-networks.ts';

/** Saves everything besides its configuration that is needed to recreate the container after a prune. */
export async function saveContents(engine: DockerApi, kept: KeptBackup, signal: AbortSignal): Promise<void> {
  const { dir, backup } = kept;
  await saveImage(engine, kept, signal);
  await saveNetworks(engine, backup.container, dir);
  const original = await engine.container(backup.container.Id);
  if (original !== null) await saveLayer(engine, original, kept);
}

/** Adds the contents to a backup of release 0.1.0, which relied on Docker to keep the container and its image. */
export async function completeBackup(engine: DockerApi, kept: KeptBackup, signal: AbortSignal): Promise<void> {
  const { dir, backup } = kept;
  // A backup without a manifest was never finished, so no swap depends on it.
  if ((await readBackupManifest(dir).catch(() => 'damaged')) === null) return;
  const before = await stat(dir);
  try {
    const isComplete =
      (await savedLayerHasFiles(dir)) !== null || (await engine.container(backup.container.Id)) === null;
    await (isComplete ? saveImage : saveContents)(engine, kept, signal);
  } finally {
    // retention orders the backups by this time
    if ((await stat(dir)).mtimeMs !== before.mtimeMs) await utimes(dir, before.atimeMs / 1000, before.mtimeMs / 1000);
  }
}

/** A container's directories, layers and settings take about 200 KB and 50 inodes. */
const CONTAINER = { bytes: 1 << 20, inodes: 100 };

/** Reserves room for Docker to create a container. An agent that may not write to Docker's directory cannot. */
export async function reserveContainer(reserve: ReserveBuilder, engine: DockerApi, signal: AbortSignal): Promise<void> {
  const info: { DockerRootDir?: string } = await engine.call("read Docker's settings", signal, (docker) =>
    docker.info(),
  );
  const root = info.DockerRootDir ?? '';
  const mayWrite = (await access(root, constants.W_OK).catch(() => null)) !== null; // Docker may be another user's

  if (mayWrite) await reserve.ballast(root, CONTAINER.bytes, CONTAINER.inodes);
}
