import { AgentError } from '../../../errors/agent-error.ts';
import { parsePinned, requirePinned } from '../../artifacts/image-reference.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  RuntimeError,
  type WantedArtifact,
} from '../../contract/runtime-adapter.ts';
import type { ContainerView, ManagedContainer } from '../api/docker-api.ts';
import { type KeptBackup, readableBackup } from '../backup/container-backup.ts';
import { loadImage } from '../backup/saved-image.ts';
import { imageName, type SourceSettings, sourcesOf } from '../sources/container-sources.ts';
import type { Wrapper } from '../sources/wrapper/wrapper.ts';
import type { WrapperBuilds } from '../sources/wrapper/wrapper-builds.ts';
import type { ImageStore } from './image-store.ts';

export interface NodeImagesParts extends ManagedContainer {
  readonly settings: SourceSettings;
  readonly store: ImageStore;
  readonly builds: WrapperBuilds;
}

/**
 * The image that the node runs for a release: the vendor's, or the operator's wrapper built on it. Either is known by
 * the vendor's digest.
 */
export class NodeImages {
  readonly #parts: NodeImagesParts;

  constructor(parts: NodeImagesParts) {
    this.#parts = parts;
  }

  async acquire(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle> {
    const { store, builds } = this.#parts;
    const built = await this.#loadBuild(artifact, options);
    if (built !== null) return built;
    const wrapper = await this.#wrapperFor(artifact);
    const base = await store.acquire(artifact, options);
    if (wrapper === null) return base;
    await store.verify(base, options.signal);
    return { ...base, location: await builds.build(wrapper, requirePinned(artifact.url), options.signal) };
  }

  async find(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    const { engine, store } = this.#parts;
    const id = await this.#buildId(artifact);
    if (id !== null)
      return (await engine.image(id)) && { artifact, location: id, installedChecksum: artifact.checksum };
    return (await this.#wrapperFor(artifact)) === null ? store.find(artifact) : null;
  }

  async discard(artifact: WantedArtifact): Promise<void> {
    await this.#parts.builds.release((checksum) => checksum === artifact.checksum, new Set());
    await this.#parts.store.discard(artifact);
  }

  /** @param needed digests that stay */
  async prune(needed: ReadonlySet<string>): Promise<void> {
    await this.#parts.builds.release(() => true, needed);
    await this.#parts.store.prune(needed);
  }

  async checksumOf(container: ContainerView): Promise<string> {
    const { store, builds } = this.#parts;
    const isPinned = parsePinned(String(container.Config.Image ?? '')) !== null;
    return (isPinned ? null : await builds.checksumOf(container.Image)) ?? store.checksumOf(container);
  }

  /**
   * The reference to create the new container with. A wrapper takes over the operator's tag, because that is where
   * `compose up` and `docker run` look for it.
   */
  async nameForInstall({ backup: { container } }: KeptBackup, { artifact, location }: ArtifactHandle): Promise<string> {
    const { engine, builds } = this.#parts;
    const name = imageName(container);
    const leavesBuild = isRollback(artifact) && (await builds.checksumOf(container.Image)) !== null;
    if (name === null || !(leavesBuild || (await this.#buildId(artifact)) === location)) return location;
    await engine.tag(location, name);
    return name;
  }

  /** Undoes `nameForInstall`. */
  async restoreName(kept: KeptBackup, signal: AbortSignal): Promise<void> {
    const { engine, builds } = this.#parts;
    const { container } = kept.backup;
    const name = imageName(container);
    const named = name === null ? null : await engine.image(name);
    if (name === null || named === null || named.Id === container.Image) return;
    const isWrapper = (await builds.checksumOf(named.Id)) ?? (await builds.checksumOf(container.Image));
    if (isWrapper !== null && (await loadImage(engine, kept, signal))) await engine.tag(container.Image, name);
  }

  #buildId(artifact: WantedArtifact): Promise<string | null> {
    return this.#parts.builds.idOf(artifact.checksum, isRollback(artifact));
  }

  /** A rollback gets the very image that ran before, because a new build needs the network and may differ. */
  async #loadBuild(artifact: WantedArtifact, { backupDirs, signal }: AcquireOptions): Promise<ArtifactHandle | null> {
    if (!isRollback(artifact) || (await this.#buildId(artifact)) === null) return null;
    for (const dir of backupDirs) {
      const backup = await readableBackup(dir);
      if (
        backup?.imageChecksum !== artifact.checksum ||
        !(await loadImage(this.#parts.engine, { dir, backup }, signal))
      )
        continue;
      await this.#parts.builds.adopt(artifact.checksum, backup.container.Image);
      return this.find(artifact);
    }
    if (artifact.url !== '') return null;
    throw new RuntimeError(
      'artifact_unavailable',
      `the image that was built on ${artifact.checksum} is neither on this host nor in a backup: upgrade to that version instead`,
    );
  }

  async #wrapperFor(artifact: WantedArtifact): Promise<Wrapper | null> {
    const { engine, name, settings } = this.#parts;
    const container = await engine.container(name);
    try {
      return container && (await sourcesOf(container, settings, artifact.url)).wrapper;
    } catch (error) {
      // A broken Compose file must not keep a node on a bad release.
      if (isRollback(artifact) && error instanceof AgentError) return null;
      throw error;
    }
  }
}

export function isRollback({ url, definition }: WantedArtifact): boolean {
  return url === '' || Boolean(definition?.undoesAttemptId);
}
