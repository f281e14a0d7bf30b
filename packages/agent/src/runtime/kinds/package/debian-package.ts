import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeDurably, replaceFile } from '../../../host/atomic-file.ts';
import type { ReserveBuilder } from '../../../host/disk-reserve.ts';
import { checksumOf, hashFile, hashFileIfThere } from '../../../host/file-hash.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { makeListable } from '../../../host/listable-directory.ts';
import { resolveLinks } from '../../../host/resolve-links.ts';
import { damagedBackup } from '../../backup/backup-manifest.ts';
import { makePrivately } from '../../backup/private-copies.ts';
import { reserveRewrite } from '../../backup/reserve-files.ts';
import { type ArtifactHandle, type ReservedAttempt, RuntimeError } from '../../contract/runtime-adapter.ts';
import { type Inventory, identifyRelease, inventoryPath } from '../../tree/inventory.ts';
import { stagingPaths } from '../../tree/staged-release.ts';
import { lstatIfThere } from '../../tree/tree-entry.ts';
import { copiesOf, type PackageBackup, readReleaseBackup, writeReleaseBackup } from '../release-backup.ts';
import type { ReleaseKind, ReleaseSettings, Trial } from '../release-kind.ts';
import { libraryDirsOf, requireStaged, verifyStaged } from '../trial-run.ts';
import { DpkgLock, installPackage, packageRefused, query, requireInstallable } from './dpkg.ts';
import { findKeptFiles, keepingFiles } from './kept-files.ts';
import { repack } from './repack.ts';

const DPKG_STATUS = '/var/lib/dpkg/status';
const BLOCK_BYTES = 4096;
/** For dpkg's journal and the package's control files. */
const DPKG_MARGIN = { bytes: 2 << 20, inodes: 64 };

/** Stands in for the inventory while dpkg works, so that a half-configured package is never taken for installed. */
const UNFINISHED: Inventory = {
  format: 1,
  layout: 'package',
  checksum: checksumOf('dpkg has not finished'),
  binaryChecksum: null,
  root: '',
  entries: [],
};

/**
 * The .deb of a backup, after checking it.
 * @throws HostError `backup_corrupt`
 */
export async function debOfBackup(backupDir: string, { debChecksum }: PackageBackup): Promise<string> {
  const { deb } = stagingPaths(copiesOf(backupDir));
  if ((await hashFileIfThere(deb)) !== debChecksum) throw damagedBackup(deb);
  return deb;
}

/** A release that is a .deb. dpkg installs it and rolls it back, so its database stays true. */
export class DebianPackage implements ReleaseKind {
  readonly lock = new DpkgLock();
  readonly #settings: ReleaseSettings;

  constructor(settings: ReleaseSettings) {
    this.#settings = settings;
  }

  async verify(handle: ArtifactHandle, signal: AbortSignal): Promise<Trial> {
    const staged = requireStaged(handle, 'package');
    const { tree, deb } = stagingPaths(handle.location);
    if ((await hashFileIfThere(deb)) !== staged.debChecksum) {
      throw new RuntimeError(
        'checksum_mismatch',
        `${deb} differs from what was downloaded: the disk is faulty or the file was modified`,
      );
    }
    await verifyStaged(tree, staged, this.#settings.hashes, signal);
    await requireInstallable(deb, staged.name, signal);
    return { binary: join(tree, staged.binary), tree, libraryDirs: libraryDirsOf(tree, staged.entries), roots: null };
  }

  async backUp(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void> {
    const staged = requireStaged(handle, 'package');
    const { name } = staged;
    const status = await query('dpkg-query', ['--status', name], signal);
    const [, selection, state] = /^Status: (\S+) \S+ (\S+)/m.exec(status) ?? [];
    if (state !== 'installed')
      throw packageRefused(`the package ${name} is ${state}: run dpkg --configure -a, then try again`);
    const installed = await identifyRelease(this.#settings.installPath, this.#settings.hashes);
    const { deb } = stagingPaths(copiesOf(backupDir));
    await explainingHostErrors(`back up the package ${name} to ${backupDir}`, async () => {
      await makeListable(dirname(deb));
      await makePrivately(backupDir, deb, (part) => repack(name, part, signal));
      await writeReleaseBackup(backupDir, {
        format: 1,
        kind: 'package',
        name,
        isHeld: selection === 'hold',
        checksum: installed?.checksum ?? '',
        inventory: installed?.inventory ?? null,
        kept: await findKeptFiles(staged, stagingPaths(handle.location).tree, this.#settings, signal),
        debChecksum: await hashFile(deb, signal),
      });
    });
  }

  /** dpkg unpacks every file next to the one that it replaces, and keeps two more copies of its database. */
  async reserve(reserve: ReserveBuilder, { backupDir, signal }: ReservedAttempt): Promise<void> {
    const { name } = await requirePackageBackup(backupDir);
    const listed = (await query('dpkg-query', ['--listfiles', name], signal)).split('\n');
    const byDevice = new Map<number, { folder: string; bytes: number; inodes: number }>();
    for (const path of listed.filter((line) => line.startsWith('/'))) {
      const stats = lstatIfThere(path);
      if (stats === null || stats.isDirectory()) continue;
      const { bytes = 0, inodes = 0, folder = dirname(path) } = byDevice.get(stats.dev) ?? {};
      // Each file may also need a directory, and gets a backup link.
      byDevice.set(stats.dev, { folder, bytes: bytes + stats.size + 2 * BLOCK_BYTES, inodes: inodes + 3 });
    }
    await reserveRewrite(reserve, inventoryPath(resolveLinks(this.#settings.installPath)));
    for (const { folder, bytes, inodes } of byDevice.values()) await reserve.ballast(folder, bytes, inodes);
    const database = 2 * (lstatIfThere(DPKG_STATUS)?.size ?? 0) + DPKG_MARGIN.bytes;
    await reserve.ballast(dirname(DPKG_STATUS), database, DPKG_MARGIN.inodes);
  }

  async install(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void> {
    const { inventory } = requireStaged(handle, 'package');
    await this.#install(
      stagingPaths(handle.location).deb,
      { ...(await requirePackageBackup(backupDir)), inventory },
      signal,
    );
  }

  async restore(backupDir: string, signal: AbortSignal): Promise<void> {
    const backup = await requirePackageBackup(backupDir);
    const installed = await identifyRelease(this.#settings.installPath, this.#settings.hashes);
    if (installed?.checksum !== backup.checksum)
      await this.#install(await debOfBackup(backupDir, backup), backup, signal);
  }

  async #install(
    deb: string,
    { name, isHeld, inventory, kept = [] }: PackageBackup,
    signal: AbortSignal,
  ): Promise<void> {
    const pathNow = () => inventoryPath(resolveLinks(this.#settings.installPath));
    const before = pathNow();
    if (lstatIfThere(dirname(before)) !== null) await replaceFile(before, JSON.stringify(UNFINISHED));
    await keepingFiles(kept, () => installPackage(deb, name, isHeld, this.lock, signal));
    // Hooks and the node's unit may use apt. After a failure the lock stays, for the undo.
    await this.lock.release();
    const after = pathNow();
    if (after !== before) await rm(before, { force: true });
    await (inventory === null ? removeDurably(after) : replaceFile(after, JSON.stringify(inventory)));
  }
}

async function requirePackageBackup(backupDir: string): Promise<PackageBackup> {
  const backup = await readReleaseBackup(backupDir);
  if (backup?.kind !== 'package') throw damagedBackup(backupDir);
  return backup;
}
