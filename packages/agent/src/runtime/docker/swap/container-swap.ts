import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { ContainerFiles } from '../api/container-files.ts';
import { nameOf } from '../api/container-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { hasStatus } from '../api/docker-error.ts';
import { completeBackup } from '../backup/complete-backup.ts';
import type { ContainerBackup, KeptBackup } from '../backup/container-backup.ts';
import { loadImage } from '../backup/saved-image.ts';
import { carryLayer, restoreLayer, savedLayerHasFiles, saveLatestLayer, saveLayer } from '../backup/saved-layer.ts';
import { restoreNetworks } from '../backup/saved-networks.ts';
import { type ContainerClone, cloneOf, createClone } from '../clone/container-clone.ts';
import { isSameComposeService } from '../clone/same-node.ts';
import { neverRan } from '../service/container-state.ts';
import {
  ATTEMPT_LABEL,
  attemptOf,
  type Instances,
  LABEL_PREFIX,
  madeFor,
  PLACEHOLDER_LABEL,
  removeContainer,
  SERVICE_LABEL,
  settledContainer,
} from '../service/instances.ts';
import { isNo, policyOf } from '../service/restart-policy.ts';

/** Lists the networks that a complete container is on. Set only if some are connected after its creation. */
const NETWORKS_LABEL = `${LABEL_PREFIX}networks`;
/** No image has this program, so a placeholder cannot be started. */
const NO_PROGRAM = '/hoodcloud-placeholder-cannot-run';

/**
 * Replaces the node's container and restores it from a backup. The old container is removed before the new one
 * is created under the same name, so there never are two that could run. A call that was interrupted can be repeated.
 */
export class ContainerSwap {
  readonly #engine: DockerApi;
  readonly #instances: Instances;

  constructor(engine: DockerApi, instances: Instances) {
    this.#engine = engine;
    this.#instances = instances;
  }

  /**
   * Replaces the stopped container of the backup, or its absence, by a clone with another image. The placeholder stays,
   * so that the caller can remove it when the node is up.
   * @param image reference of the new image
   */
  async install(kept: KeptBackup, image: string, signal: AbortSignal): Promise<void> {
    const { dir, backup } = kept;
    const attemptId = basename(dir);
    const here = await settledContainer(this.#engine, this.#instances.name);
    const isOurs = here !== null && attemptOf(here) === attemptId;
    if (isOurs && here.Config.Image === image && isComplete(here)) return carryLayer(this.#engine, here.Id, dir);
    if (here !== null && !isOurs && here.Id !== backup.container.Id) throw changedByOthers(nameOf(here));
    if (here?.State.Running) {
      throw new RuntimeError(
        'fence_violated',
        `${nameOf(here)} is still running, so it was not replaced: stop it first`,
      );
    }
    const original = here?.Id === backup.container.Id ? here : await this.#engine.container(backup.container.Id);
    if (original !== null) await this.#saveFinalState(kept, original, signal);
    signal.throwIfAborted();
    const container = await restoreNetworks(this.#engine, backup.container, dir);
    const id = await this.#replace(
      [original, isOurs ? here : null],
      this.#clone({ ...backup, container }, image, attemptId),
    );
    await carryLayer(this.#engine, id, dir);
  }

  /**
   * Brings back the container of the backup. One that runs the old image stays, whoever created it.
   * @param stop stops and holds whatever has the node's name; called only when that is to be replaced
   */
  async restore(kept: KeptBackup, signal: AbortSignal, stop: () => Promise<void>): Promise<void> {
    const { dir, backup } = kept;
    const { name } = this.#instances;
    const here = await settledContainer(this.#engine, name);
    if (here !== null && isRestored(here, kept)) return this.removePlaceholder();
    if (here !== null && !isReplaceable(here, kept)) throw changedByOthers(name);
    const setAside = await this.#engine.container(backup.container.Id);
    if (setAside !== null) {
      // release 0.1.0 kept it as `.bak`
      await stop();
      if (here !== null) await this.#remove(here);
      await this.#engine.call(`rename a container to ${name}`, null, (docker) =>
        docker.getContainer(setAside.Id).rename({ name }),
      );
    } else {
      // Make sure that the old image and networks exist before removing anything.
      const image = await this.#oldImage(kept, signal);
      const container = await restoreNetworks(this.#engine, withNamespaceOf(here, backup.container), dir);
      await stop();
      if (here !== null && attemptOf(here) === basename(dir)) await saveLatestLayer(this.#engine, here, dir);
      const id = await this.#replace([here], this.#clone({ ...backup, container }, image, undoOf(dir)));
      await restoreLayer(this.#engine, (await this.#engine.container(id)) ?? fail(name), dir);
    }
    await this.removePlaceholder();
  }

  /** Creates the placeholder for the container of the backup while that still runs, to keep it out of the downtime. */
  keepVolumesOf({ backup }: KeptBackup): Promise<void> {
    return this.#keepVolumes(this.#clone(backup, backup.container.Image, 'placeholder'));
  }

  /** Removes the node's stopped container, which cannot start any more, so that it can be created again. */
  async discard(view: ContainerView, { backup }: KeptBackup): Promise<void> {
    await this.#keepVolumes(this.#clone(backup, view.Image, 'placeholder'));
    await removeContainer(this.#engine, view, { volumes: false });
  }

  /**
   * Checks that the name needed for a swap is free, and that Docker would not start a `.bak` alongside the node.
   * @throws RuntimeError `name_taken`
   */
  async requireNames(kept: readonly KeptBackup[]): Promise<void> {
    const { name, placeholderName } = this.#instances;
    const placeholder = await settledContainer(this.#engine, placeholderName);
    if (placeholder !== null && !madeFor(placeholder, name)) {
      throw new RuntimeError(
        'name_taken',
        `there is a container ${placeholderName} that this agent did not create, and an upgrade of ${name} needs that name: rename or remove it`,
      );
    }
    const ours = new Set(kept.map(({ backup }) => backup.container.Id));
    for (const other of await this.#instances.besides(null)) {
      const liesStill = !other.State.Running && isNo(policyOf(other));
      if (ours.has(other.Id) || madeFor(other, name) || liesStill) continue;
      throw new RuntimeError(
        'name_taken',
        `the container ${nameOf(other)}, which this agent did not create, is running or has a restart policy, and would be a second instance of ${name}: stop it and set its restart policy to "no", or rename it if it is unrelated`,
      );
    }
  }

  /**
   * Creates the clone as a placeholder, to learn before the stop whether Docker accepts it.
   * @param examine gets the placeholder, which is removed afterwards
   */
  async rehearse<T>(
    backup: ContainerBackup,
    image: string,
    examine: (placeholder: ContainerView) => Promise<T>,
  ): Promise<T> {
    await this.removePlaceholder();
    try {
      const made = await this.#createPlaceholder(this.#clone(backup, image, 'placeholder'));
      const result = await examine(made);
      // If the placeholder was removed meanwhile, its files would seem to be missing from the image.
      return (await this.#engine.container(this.#instances.placeholderName)) === null ? fail(nameOf(made)) : result;
    } finally {
      await this.removePlaceholder();
    }
  }

  /** Removes `{name}.new`, unless it is all that keeps the node's volumes in use. */
  async removePlaceholder(): Promise<void> {
    const { name, placeholderName } = this.#instances;
    const placeholder = await this.#engine.container(placeholderName);
    if (placeholder === null || !madeFor(placeholder, name)) return;
    if (isPlaceholder(placeholder) && (await this.#engine.container(name)) === null) return;
    await removeContainer(this.#engine, placeholder, { volumes: true });
  }

  /** Saves the writable layer again after the stop. Most containers have no files there and skip this. */
  async #saveFinalState(kept: KeptBackup, original: ContainerView, signal: AbortSignal): Promise<void> {
    const hasFiles = await savedLayerHasFiles(kept.dir);
    if (hasFiles === null) await completeBackup(this.#engine, kept, signal);
    else if (hasFiles || (await new ContainerFiles(this.#engine, original).writtenBytes()) > 0)
      await saveLayer(this.#engine, original, kept);
  }

  /** @returns the id of the new container */
  async #replace(old: readonly (ContainerView | null)[], clone: ContainerClone): Promise<string> {
    const { name } = this.#instances;
    await this.#keepVolumes(clone);
    for (const view of old) if (view !== null) await this.#remove(view, clone);
    try {
      const made = await this.#engine.call(`create the container ${name}`, null, (docker) =>
        createClone(docker, clone),
      );
      return made.id;
    } catch (error) {
      throw hasStatus(error, 409) ? changedByOthers(name) : error;
    }
  }

  /** Between the removal and the creation, `docker volume prune` would delete the node's data as unused. */
  async #keepVolumes(clone: ContainerClone): Promise<void> {
    const found = await this.#engine.container(this.#instances.placeholderName);
    if (found !== null && isPlaceholder(found)) return;
    if (found !== null) await this.removePlaceholder(); // the unfinished clone of release 0.1.0
    if (namesVolumes(clone)) await this.#createPlaceholder({ ...clone, connect: [], disconnect: [] });
  }

  /** Anonymous volumes are removed only with a container that the attempt being undone installed. */
  #remove(view: ContainerView, successor?: ContainerClone): Promise<void> {
    const attempt = successor?.create.Labels?.[ATTEMPT_LABEL];
    return removeContainer(this.#engine, view, { volumes: attempt === `${attemptOf(view)}.undo` });
  }

  /** Creates the clone without its executable and without the labels that identify it to Compose as the node. */
  async #createPlaceholder(clone: ContainerClone): Promise<ContainerView> {
    const { name, placeholderName } = this.#instances;
    const Labels = { [SERVICE_LABEL]: name, [PLACEHOLDER_LABEL]: 'true' };
    const create = { ...clone.create, name: placeholderName, Labels, Entrypoint: [NO_PROGRAM], Cmd: [] };
    const made = await this.#engine.call(`create the container ${placeholderName}`, null, (docker) =>
      createClone(docker, { ...clone, create }),
    );
    return (await this.#engine.container(made.id)) ?? fail(placeholderName);
  }

  /** Refers to the old image by the operator's name for it, if that still resolves to the same image. */
  async #oldImage(kept: KeptBackup, signal: AbortSignal): Promise<string> {
    const { container, imageChecksum } = kept.backup;
    if (!(await loadImage(this.#engine, kept, signal))) {
      throw new RuntimeError(
        'image_gone',
        `the old container of ${this.#instances.name} and its image ${imageChecksum} were both removed, so it cannot be recreated: pull the image, then try again`,
      );
    }
    const named = String(container.Config.Image ?? '');
    return named !== '' && (await this.#engine.image(named))?.Id === container.Image ? named : container.Image;
  }

  #clone({ container, image: oldImage }: ContainerBackup, image: string, attemptId: string): ContainerClone {
    const { name } = this.#instances;
    const labels = { [ATTEMPT_LABEL]: attemptId, [SERVICE_LABEL]: name };
    const clone = cloneOf({ container, oldImage, image, labels, ownLabelPrefix: LABEL_PREFIX });
    const inSteps = clone.connect.length + clone.disconnect.length > 0;
    const Labels = { ...clone.create.Labels, ...(inSteps && { [NETWORKS_LABEL]: networksOf(container) }) };
    return { ...clone, create: { ...clone.create, name, Labels } };
  }
}

/** False for a container whose creation was interrupted before it was on all its networks. */
export function isComplete(view: ContainerView): boolean {
  const wanted = view.Config.Labels?.[NETWORKS_LABEL];
  return wanted === undefined || !neverRan(view) || wanted === networksOf(view);
}

function networksOf({ NetworkSettings }: ContainerView): string {
  return Object.keys(NetworkSettings.Networks ?? {})
    .sort()
    .join(',');
}

function undoOf(backupDir: string): string {
  return `${basename(backupDir)}.undo`;
}

/** One that this undo created and that has not run may still lack its files, and is created again. */
function isRestored(here: ContainerView, { dir, backup }: KeptBackup): boolean {
  if (here.Id === backup.container.Id) return true;
  if (attemptOf(here) === undoOf(dir)) return !neverRan(here);
  const { Cmd, Labels } = backup.container.Config;
  // Compose may have created it from a file that had the attempt's arguments.
  if (isSameComposeService(here.Config.Labels, Labels) && !isDeepStrictEqual(here.Config.Cmd, Cmd)) return false;
  return here.Image === backup.container.Image && attemptOf(here) !== basename(dir);
}

/** True for our containers and for Compose's, which its file defines. A manually created one would be lost. */
function isReplaceable(here: ContainerView, { dir, backup }: KeptBackup): boolean {
  const isOurs = attemptOf(here) === basename(dir) || attemptOf(here) === undoOf(dir);
  return isOurs || isSameComposeService(here.Config.Labels, backup.container.Config.Labels);
}

/** With `network_mode: service:…`, Compose may have recreated the container whose network the node uses. */
function withNamespaceOf(here: ContainerView | null, old: ContainerView): ContainerView {
  const NetworkMode = here?.HostConfig.NetworkMode ?? '';
  const bothJoin = [NetworkMode, old.HostConfig.NetworkMode].every((mode) => mode.startsWith('container:'));
  return bothJoin ? { ...old, HostConfig: { ...old.HostConfig, NetworkMode } } : old;
}

function isPlaceholder({ Config }: ContainerView): boolean {
  return Config.Labels?.[PLACEHOLDER_LABEL] !== undefined;
}

function namesVolumes({ create: { HostConfig } }: ContainerClone): boolean {
  const inBinds = (HostConfig?.Binds ?? []).some((bind) => !bind.startsWith('/'));
  return inBinds || (HostConfig?.Mounts ?? []).some(({ Type }) => Type === 'volume');
}

function fail(name: string): never {
  throw new RuntimeError('container_changed', `${name} was removed while the upgrade needed it: try again`);
}

function changedByOthers(name: string): RuntimeError {
  return new RuntimeError(
    'container_changed',
    `${name} was replaced by someone else during the upgrade, so the agent left it unchanged: check which container should run`,
  );
}
