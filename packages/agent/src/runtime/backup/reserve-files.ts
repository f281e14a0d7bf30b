import { dirname } from 'node:path';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import { lstatIfThere } from '../tree/tree-entry.ts';
import { readBackupManifest } from './backup-manifest.ts';

/** Holds, desired states and container records are smaller than this, and a rollback writes about a dozen. */
const SMALL_FILE_BYTES = 8 * 1024;
const SERVICE_WRITES = 24;
/** For directory entries, attribute blocks and the start of the node. */
const BALLAST = { bytes: 1 << 20, inodes: 8 };

/** Reserves the small files that a runtime writes in `folder` to hold, stop and start a service. */
export async function reserveServiceFiles(reserve: ReserveBuilder, folder: string, services = 1): Promise<void> {
  await reserve.spares(folder, SMALL_FILE_BYTES, SERVICE_WRITES * services);
  await reserve.ballast(folder, BALLAST.bytes, BALLAST.inodes);
}

/** Reserves the small files that go with a release in `folder`, such as an inventory or Cosmovisor's plan. */
export async function reserveReleaseFiles(reserve: ReserveBuilder, folder: string): Promise<void> {
  await reserve.spares(folder, SMALL_FILE_BYTES, 4);
  await reserve.ballast(folder, BALLAST.bytes, BALLAST.inodes);
}

/** Reserves the configs of a backup. One that is replaced comes back as a whole, and one that is edited is rewritten. */
export async function reserveConfigs(reserve: ReserveBuilder, backupDir: string): Promise<void> {
  for (const { realPath } of (await readBackupManifest(backupDir))?.configs ?? []) {
    await reserve.keep(realPath);
    await reserveRewrite(reserve, realPath);
  }
}

/** Reserves the rewriting of a file, which may have grown a little by then. */
export async function reserveRewrite(reserve: ReserveBuilder, path: string): Promise<void> {
  const bytes = (lstatIfThere(path)?.size ?? 0) + SMALL_FILE_BYTES;
  await reserve.spares(dirname(path), bytes, 2);
  await reserve.ballast(dirname(path), bytes);
}
