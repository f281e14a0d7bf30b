import { rm } from 'node:fs/promises';
import { replaceFile } from '../../host/atomic-file.ts';
import { confinePath } from '../../host/confined-path.ts';
import { checksumOf, hashFileIfThere } from '../../host/file-hash.ts';
import { readBytesIfThere, sizeOf } from '../../host/read-if-there.ts';
import { isBackupWhole } from '../backup/backup-manifest.ts';
import { requireBackup, restoreFile } from '../backup/file-backup.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';

/**
 * The config file handling that all adapters share, whether their artifact is a binary or an image. `RuntimeAdapter`
 * documents the methods.
 */
export abstract class ConfigFileAdapter {
  readonly #configRoots: readonly string[];

  /** @param configRoots the directories in which configs may be written */
  constructor(configRoots: readonly string[]) {
    this.#configRoots = configRoots;
  }

  /** By default there is nothing to check. */
  async requireReady(): Promise<void> {
    return;
  }

  /** By default there are no warnings. */
  async warnings(): Promise<readonly string[]> {
    return [];
  }

  /** Only systemd keeps a copy of the service's definition. Other runtimes read it at each start. */
  async reloadDaemon(): Promise<void> {
    return;
  }

  async writeConfig(path: string, content: Uint8Array): Promise<void> {
    await replaceFile(await this.confine(path), content, 'all_of_replaced');
    if (!(await this.isConfigWritten(path, checksumOf(content)))) {
      throw new RuntimeError('config_not_written', `${path} was written but reads back differently: check the disk`);
    }
  }

  async isConfigWritten(path: string, expectedChecksum: string): Promise<boolean> {
    return (await this.configChecksum(path)) === expectedChecksum;
  }

  async configChecksum(path: string): Promise<string | null> {
    return hashFileIfThere(await this.confine(path));
  }

  async readConfig(path: string, maxBytes: number): Promise<Uint8Array | null> {
    const target = await this.confine(path);
    return (await sizeOf(target)) > maxBytes ? null : readBytesIfThere(target);
  }

  async restoreConfig(backupDir: string, path: string): Promise<void> {
    const file = (await requireBackup(backupDir)).configs.find((config) => config.path === path);
    if (file === undefined) {
      throw new RuntimeError('backup_corrupt', `the backup ${backupDir} does not contain ${path}`);
    }
    await restoreFile(backupDir, file);
  }

  isBackedUp(backupDir: string): Promise<boolean> {
    return isBackupWhole(backupDir);
  }

  removeBackup(backupDir: string): Promise<void> {
    return rm(backupDir, { recursive: true, force: true });
  }

  /**
   * The real file behind a config's path.
   * @throws HostError `path_refused` when it is outside the roots or of a refused name
   */
  protected confine(path: string): Promise<string> {
    return confinePath(path, this.#configRoots);
  }
}
