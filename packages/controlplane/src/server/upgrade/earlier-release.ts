import { execFile } from 'node:child_process';
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { promisify } from 'node:util';
import { flagWords, type InstalledService } from '../installed-service.ts';
import type { ServerConfig } from '../server-config.ts';
import { installService, ServiceError, stopService, unitFile } from '../service.ts';

const run = promisify(execFile);

/** The unit and the package that a server ran before its upgrade. */
export class EarlierRelease {
  readonly #service: InstalledService;
  readonly #unit = readFileSync(unitFile(), 'utf8');
  readonly #files: { readonly installed: string; readonly copy: string } | null;

  /** @param files the package that the upgrade replaces, and where to keep it; null if it stays in place */
  constructor(service: InstalledService, files: { readonly installed: string; readonly copy: string } | null) {
    this.#service = service;
    this.#files = files;
  }

  /** Hard links are enough, because npm replaces files and never writes into them. */
  async keep(): Promise<void> {
    if (this.#files === null) return;
    const { installed, copy } = this.#files;
    this.discard();
    await run('cp', ['--archive', '--link', '--no-target-directory', installed, copy]).catch((cause: Error) => {
      this.discard();
      throw new ServiceError(
        `${installed} could not be kept for a rollback (${cause.message.trim()}). Nothing was changed.`,
        { cause },
      );
    });
  }

  discard(): void {
    if (this.#files !== null) rmSync(this.#files.copy, { recursive: true, force: true });
  }

  /**
   * Runs the earlier release again. The backup is restored only if that release no longer starts on the data, and only
   * into embedded stores, whose newer data is moved aside.
   * @returns whether the backup was restored
   * @throws ServiceError, or the error of the restore
   */
  async putBack(server: ServerConfig, backup: string, env: NodeJS.ProcessEnv): Promise<boolean> {
    await stopService();
    if (this.#files !== null) {
      rmSync(this.#files.installed, { recursive: true, force: true });
      renameSync(this.#files.copy, this.#files.installed);
    }
    try {
      await installService(server.dataDir, this.#unit);
      return false;
    } catch (error) {
      if (server.databaseUrl !== null || server.settings.TEMPORAL_ADDRESS) throw error;
    }
    await stopService();
    const { script, flags } = this.#service;
    await run(process.execPath, [script, 'server', 'restore', backup, '--force', ...flagWords(flags)], { env });
    await installService(server.dataDir, this.#unit);
    return true;
  }
}
