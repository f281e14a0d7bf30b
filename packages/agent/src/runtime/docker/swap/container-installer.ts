import { basename } from 'node:path';
import { describeError } from '../../../errors/agent-error.ts';
import type { DockerApi } from '../api/docker-api.ts';
import { hasStatus } from '../api/docker-error.ts';
import { type KeptBackup, readableBackup, withArgs } from '../backup/container-backup.ts';
import { carryLayer, lacksLayer } from '../backup/saved-layer.ts';
import { hasLostNetwork } from '../backup/saved-networks.ts';
import type { ImageHistory } from '../images/image-records.ts';
import type { ContainerService } from '../service/container-service.ts';
import { attemptOf } from '../service/instances.ts';
import { isNo, policyOf } from '../service/restart-policy.ts';
import type { ServiceRecordFile } from '../service/service-record.ts';
import type { ContainerSwap } from './container-swap.ts';

/** Timeout for adapter calls that take no signal. The timeout of their action expires sooner. */
const UNSIGNALLED_MS = 600_000;

export interface InstallerParts {
  readonly engine: DockerApi;
  readonly record: ServiceRecordFile;
  readonly service: ContainerService;
  readonly swap: ContainerSwap;
  readonly history: ImageHistory;
}

/** Installs and restores the held container, whatever Docker or Compose commands run between the stop and the start. */
export class ContainerInstaller {
  readonly #parts: InstallerParts;

  constructor(parts: InstallerParts) {
    this.#parts = parts;
  }

  /** From now on the container can be created again from this backup. */
  async noteBackup({ dir, backup }: KeptBackup): Promise<void> {
    await this.#parts.history.add(backup.container.Image, backup.imageChecksum);
    await this.#parts.record.change({ source: { backupDir: dir, image: null } });
  }

  /** Does what the swap needs and can be done before the stop. The swap repeats it, so a failure changes nothing. */
  async prepareSwap(): Promise<void> {
    const { engine, record, service, swap } = this.#parts;
    const [{ source }, view] = await Promise.all([record.read(), engine.container(service.name)]);
    if (source === undefined || !view?.State.Running) return;
    const backup = await readableBackup(source.backupDir);
    if (backup?.container.Id === view.Id) await swap.keepVolumesOf({ dir: source.backupDir, backup });
  }

  /**
   * The new container is created without a restart policy. The record holds the one to apply later.
   * @param args null keeps the arguments
   */
  async install(kept: KeptBackup, image: string, args: readonly string[] | null, signal: AbortSignal): Promise<void> {
    const { record, service, swap } = this.#parts;
    await service.stopIfStarted(signal);
    const { heldPolicy } = await record.read();
    await record.change({
      heldPolicy: heldPolicy ?? policyOf(kept.backup.container),
      source: { backupDir: kept.dir, image, args },
    });
    const install = (): Promise<void> => swap.install({ ...kept, backup: withArgs(kept.backup, args) }, image, signal);
    // A container that was not held has not been stopped for this, and must be left running.
    await (heldPolicy === null ? install() : this.#despiteStarts(signal, install));
  }

  async restore(kept: KeptBackup, signal: AbortSignal): Promise<void> {
    const { record, service, swap } = this.#parts;
    await this.noteBackup(kept);
    const stop = async (): Promise<void> => {
      await service.hold();
      await service.stop(signal);
      await record.change({ heldPolicy: policyOf(kept.backup.container) });
    };
    await this.#despiteStarts(signal, () => swap.restore(kept, signal, stop));
  }

  /** Docker refuses to remove a container that was started a moment ago. */
  async #despiteStarts(signal: AbortSignal, replace: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await replace();
      } catch (error) {
        const mayRun = hasStatus(error, 409) || describeError(error).code === 'fence_violated';
        if (!mayRun || signal.aborted || !(await this.#parts.service.stopIfStarted(signal))) throw error;
      }
    }
  }

  /** Called after a config change, because a container that someone started during the hold read the old file. */
  async stopIfStartedEarly(): Promise<void> {
    await this.#parts.service.stopIfStarted(AbortSignal.timeout(UNSIGNALLED_MS));
  }

  /** A held container is stopped, so `prune` and `compose down` remove it, or its network. */
  async recreateIfRemoved(signal: AbortSignal = AbortSignal.timeout(UNSIGNALLED_MS)): Promise<void> {
    const { engine, record, service, swap } = this.#parts;
    const { heldPolicy, source } = await record.read();
    if (heldPolicy === null || source === undefined) return;
    const view = await engine.container(service.name);
    if (
      view !== null &&
      attemptOf(view) === basename(source.backupDir) &&
      (await lacksLayer(view.Id, source.backupDir))
    ) {
      // The agent died between creating it and copying the files.
      await service.stopIfStarted(signal);
      await carryLayer(engine, view.Id, source.backupDir);
    }
    if (view !== null && (view.State.Running || !(await hasLostNetwork(engine, view)))) return;
    const backup = await readableBackup(source.backupDir);
    if (backup === null) return;
    const kept = { dir: source.backupDir, backup };
    if (view !== null) await swap.discard(view, kept);
    // A hold taken after the container was removed could not record its policy.
    if (isNo(heldPolicy)) await record.change({ heldPolicy: policyOf(backup.container) });
    if (source.image === null) await this.restore(kept, signal);
    else await swap.install({ ...kept, backup: withArgs(backup, source.args) }, source.image, signal);
  }
}
