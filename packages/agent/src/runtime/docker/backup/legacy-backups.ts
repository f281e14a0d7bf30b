import { describeError } from '../../../errors/agent-error.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { DockerApi } from '../api/docker-api.ts';
import { type Instances, madeFor, removeContainer } from '../service/instances.ts';
import { completeBackup } from './complete-backup.ts';
import { type KeptBackup, keptBackups } from './container-backup.ts';

/** Timeout for all exports together. They run in the background. */
const CONVERSION_MS = 3_600_000;

/**
 * Release 0.1.0 kept the old container as `{name}.bak`, which Compose and `docker start` would run alongside the node.
 * This saves what a rollback needs into the backup, then removes the container.
 */
export class LegacyBackups {
  readonly #engine: DockerApi;
  readonly #instances: Instances;
  #latest: Promise<void> = Promise.resolve();
  #failure: string | null = null;

  constructor(engine: DockerApi, instances: Instances) {
    this.#engine = engine;
    this.#instances = instances;
  }

  /**
   * Runs after any earlier call and never rejects. If a backup cannot be completed, its container is kept and
   * `warnings` reports it.
   */
  convert(backupRoot: string): Promise<void> {
    this.#latest = this.#latest.then(async () => {
      this.#failure = null;
      try {
        const kept = await keptBackups(backupRoot);
        const signal = AbortSignal.timeout(CONVERSION_MS);
        for (const backup of kept) await completeBackup(this.#engine, backup, signal);
        await this.#removeContainers(kept);
      } catch (error) {
        this.#failure = describeError(error).message;
      }
    });
    return this.#latest;
  }

  /** Resolves when no conversion is under way. */
  idle(): Promise<void> {
    return this.#latest;
  }

  warnings(): string[] {
    if (this.#failure === null) return [];
    return [`an older backup of ${this.#instances.name} is not yet safe from Docker commands: ${this.#failure}`];
  }

  /**
   * Removes the container of a backup that is being removed: afterwards nothing would show that it is ours.
   * @param others the backups that stay
   */
  async removeContainerOf({ backup }: KeptBackup, others: readonly KeptBackup[]): Promise<void> {
    const { Id } = backup.container;
    if (!others.some((other) => other.backup.container.Id === Id)) await this.#removeSetAside((id) => id === Id);
  }

  #removeContainers(kept: readonly KeptBackup[]): Promise<void> {
    const ids = new Set(kept.map(({ backup }) => backup.container.Id));
    return this.#removeSetAside((id, madeByAgent) => madeByAgent || ids.has(id));
  }

  /** Keeps the node's last container, which an interrupted swap needs, and leaves running ones to the operator. */
  async #removeSetAside(isOurs: (id: string, madeByAgent: boolean) => boolean): Promise<void> {
    const { name } = this.#instances;
    const here = await this.#engine.container(name);
    if (here === null) return;
    for (const other of await this.#instances.besides(here.Id)) {
      if (other.State.Running || !this.#instances.isBackupName(nameOf(other))) continue;
      if (isOurs(other.Id, madeFor(other, name))) await removeContainer(this.#engine, other, { volumes: false });
    }
  }
}
