import { type ArtifactHandle, RuntimeError, type WantedArtifact } from '../../contract/runtime-adapter.ts';
import { someOf } from '../../tree/tree-entry.ts';
import { commandOf } from '../api/command-line.ts';
import { ContainerFiles } from '../api/container-files.ts';
import type { ContainerView, ImageView, ManagedContainer } from '../api/docker-api.ts';
import { type ContainerBackup, keptBackups } from '../backup/container-backup.ts';
import { refusalsOnHost } from '../clone/refusals-on-host.ts';
import type { ImageHistory } from '../images/image-records.ts';
import { isRollback } from '../images/node-images.ts';
import type { ContainerSwap } from '../swap/container-swap.ts';
import { commandWith } from './image-change.ts';
import { requireSameSetUp } from './image-refusals.ts';
import { ImageTrial, trialSubject } from './image-trial.ts';
import { checkLayer, layerConflicts } from './layer-checks.ts';

export interface PreflightParts extends ManagedContainer {
  readonly swap: ContainerSwap;
  readonly history: ImageHistory;
}

/** The checks of a swap that can run before the node is stopped. */
export class Preflight {
  readonly #parts: PreflightParts;
  readonly #trial: ImageTrial;

  constructor(parts: PreflightParts) {
    this.#parts = parts;
    this.#trial = new ImageTrial(parts.engine, parts.name);
  }

  /** Checks that a clone of the container would lose nothing. What a bad release has written never blocks its rollback. */
  async requireReplaceable(container: ContainerView, signal: AbortSignal, next?: WantedArtifact): Promise<void> {
    const { engine, name } = this.#parts;
    const [oldImage, isDocker] = [await engine.image(container.Image), await engine.isDocker(signal)];
    const refusals = await engine.call(`check whether ${name} can be replaced`, signal, (docker) =>
      refusalsOnHost(docker, {
        container,
        oldImage,
        isDocker,
        ...(next && isRollback(next) && { writableLayerLimit: null }),
      }),
    );
    const [first] = refusals;
    if (first === undefined) return;
    throw new RuntimeError(first.code, refusals.map(({ reason }) => reason).join(' '));
  }

  /**
   * Checks that Docker accepts the clone, that the node keeps its user and its wrapper, and that the image's binary
   * runs on this host. A rollback gets only the first check: its image has run here, and reverting a change must not
   * block it.
   * @param node the container as it is now
   */
  async requireImage(
    node: ContainerBackup,
    handle: ArtifactHandle,
    image: ImageView,
    signal: AbortSignal,
  ): Promise<string | null> {
    const { engine, swap } = this.#parts;
    const { container } = node;
    await this.#requireFilesKept(node, handle);
    if (await this.#isRollback(handle, image)) return swap.rehearse(node, handle.location, async () => null);
    const next = await swap.rehearse(node, handle.location, async (placeholder) => {
      await requireSameSetUp(engine, node, { container: placeholder, image });
      return trialSubject(image, commandWith(container, node.image, image), new ContainerFiles(engine, placeholder));
    });
    const present = await trialSubject(node.image, commandOf(container.Config), new ContainerFiles(engine, container));
    return this.#trial.require({ node: container, present, next, artifact: handle.artifact }, signal);
  }

  /** The notes on the files outside the container's mounts. They never block a rollback. */
  async checkFiles(container: ContainerView, artifact: WantedArtifact): Promise<string[]> {
    return isRollback(artifact) ? [] : checkLayer(this.#parts.engine, container);
  }

  async #requireFilesKept(node: ContainerBackup, { artifact, location }: ArtifactHandle): Promise<void> {
    const { engine, swap, name } = this.#parts;
    const hasFiles = (await this.checkFiles(node.container, artifact)).length > 0;
    const conflicts = hasFiles && !artifact.overwritesEdits ? await layerConflicts(engine, swap, node, location) : [];
    if (conflicts.length === 0) return;
    throw new RuntimeError(
      'writable_layer',
      `${someOf(conflicts)} was changed inside ${name}, and the new image has another version: mount your file to keep it, or set "drift: overwrite" in the manifest`,
    );
  }

  /** Removes the containers that an interrupted check or swap left. */
  async cleanUp(): Promise<void> {
    await this.#parts.swap.removePlaceholder();
    await this.#trial.remove();
  }

  /** An artifact without a URL can only come from this host. The backups of release 0.1.0 are in no history. */
  async #isRollback({ artifact }: ArtifactHandle, { Id }: ImageView): Promise<boolean> {
    const { history, backupRoot } = this.#parts;
    if (artifact.url === '' || (await history.checksumOf(Id)) !== null) return true;
    const kept = backupRoot === null ? [] : await keptBackups(backupRoot);
    return kept.some(({ backup }) => backup.container.Image === Id);
  }
}
