import { join } from 'node:path';
import {
  parsePinned,
  pinnedReference,
  registryOf,
  requirePinned,
  withoutTag,
} from '../../artifacts/image-reference.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  RuntimeError,
  type WantedArtifact,
} from '../../contract/runtime-adapter.ts';
import type { ContainerView, ImageView, ManagedContainer } from '../api/docker-api.ts';
import { readableBackup } from '../backup/container-backup.ts';
import { loadImage } from '../backup/saved-image.ts';
import { DEFAULT_PULL_BACKOFF, type PullBackoff, pullImage } from './image-pull.ts';
import { type ImageHistory, PullRecord } from './image-records.ts';
import { credentialsFor } from './registry-credentials.ts';

export interface ImageStoreSettings extends ManagedContainer {
  readonly history: ImageHistory;
  readonly backoff?: PullBackoff | undefined;
}

/** Manages images, the artifacts of a container runtime. `RuntimeAdapter` defines the methods' contracts. */
export class ImageStore {
  readonly #settings: ImageStoreSettings;
  readonly #record: PullRecord;

  constructor(settings: ImageStoreSettings) {
    this.#settings = settings;
    this.#record = new PullRecord(join(settings.folder, 'images.json'));
  }

  /** Pulls the image unless it is already on this host, under any name, or in a backup. */
  async acquire(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle> {
    requireAcceptable(artifact);
    const here = (await this.find(artifact)) ?? (await this.#fromBackups(artifact, options));
    if (here !== null) return here;
    if (artifact.url === '') throw unavailable(artifact);
    const image = requirePinned(artifact.url);
    const { engine, dockerConfig, backoff = DEFAULT_PULL_BACKOFF } = this.#settings;
    const credentials = await credentialsFor(registryOf(image.repository), dockerConfig);
    const reference = pinnedReference(image);
    await this.#record.during(reference, () => pullImage({ engine, image, credentials, backoff, options }));
    const pulled = await this.find(artifact);
    if (pulled !== null) return pulled;
    throw new RuntimeError(
      'artifact_missing',
      `${reference} was pulled but is not on this host: check the Docker daemon's log`,
    );
  }

  /** The refusals of `acquire` that need no registry. */
  async check(artifact: WantedArtifact, backupDirs: readonly string[]): Promise<void> {
    requireAcceptable(artifact);
    if ((await this.find(artifact)) !== null) return;
    for (const dir of backupDirs) if ((await readableBackup(dir))?.imageChecksum === artifact.checksum) return;
    if (artifact.url === '') throw unavailable(artifact);
    await credentialsFor(registryOf(requirePinned(artifact.url).repository), this.#settings.dockerConfig);
  }

  async find(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    const pinned = parsePinned(artifact.url);
    if (pinned !== null && pinned.digest === artifact.checksum) {
      const reference = pinnedReference(pinned);
      if ((await this.#settings.engine.image(reference)) !== null) return handleOf(artifact, reference);
      // Docker names an image last. If the node ran it before, it is known by its id, but a container should show the name.
      if (await this.#record.isUnfinished(reference)) return null;
    }
    const reference = await this.#byDigest(artifact.checksum);
    return reference === null ? null : handleOf(artifact, reference);
  }

  /** @throws RuntimeError `wrong_platform` | `artifact_missing` */
  async verify({ location }: ArtifactHandle, signal: AbortSignal): Promise<ImageView> {
    const { engine } = this.#settings;
    const image = await engine.image(location);
    if (image === null) {
      throw new RuntimeError('artifact_missing', `the image ${location} is gone: somebody removed it; try again`);
    }
    const host = await engine.call("query Docker's platform", signal, (docker) => docker.version());
    if (image.Os === host.Os && image.Architecture === host.Arch) return image;
    throw new RuntimeError(
      'wrong_platform',
      `${location} is built for ${image.Os}/${image.Architecture}, this host is ${host.Os}/${host.Arch}: specify the image for this platform`,
    );
  }

  /** Removes an image that the agent pulled, unless a container uses it. */
  async discard(artifact: WantedArtifact): Promise<void> {
    const found = await this.find(artifact);
    const pulled = await this.#record.pulled();
    const reference = found?.location ?? referenceOf(artifact);
    if (!pulled.includes(reference)) return;
    await this.#remove(reference);
  }

  /** Removes what the agent has pulled and nothing needs any more. @param needed digests that stay */
  async prune(needed: ReadonlySet<string>): Promise<void> {
    for (const reference of await this.#record.pulled()) {
      const digest = parsePinned(reference)?.digest ?? reference;
      if (!needed.has(digest)) await this.#remove(reference);
    }
  }

  /**
   * The digest of a container's image: the one in its image reference, else a current or recorded registry digest, else
   * Docker's image id.
   */
  async checksumOf({ Config, Image }: ContainerView): Promise<string> {
    const named = String(Config.Image ?? '');
    const pinned = parsePinned(named);
    if (pinned !== null) return pinned.digest;
    const digests = ((await this.#settings.engine.image(Image))?.RepoDigests ?? []).map(parsePinned);
    const repository = withoutTag(named);
    const known = digests.find((digest) => digest?.repository === repository) ?? digests[0];
    return known?.digest ?? (await this.#settings.history.checksumOf(Image)) ?? Image;
  }

  /** The image of a container. @throws RuntimeError when it was removed */
  async imageOf({ Image, Name }: ContainerView): Promise<ImageView> {
    const image = await this.#settings.engine.image(Image);
    if (image !== null) return image;
    throw new RuntimeError(
      'image_gone',
      `the image of ${Name.slice(1)} was removed from this host, so the container could not be recreated: pull it, then try again`,
    );
  }

  async #byDigest(checksum: string): Promise<string | null> {
    const images = await this.#settings.engine.images();
    for (const { Id, RepoDigests } of images) {
      const named = (RepoDigests ?? []).find((reference) => parsePinned(reference)?.digest === checksum);
      if (named !== undefined) return named;
      if (Id === checksum) return Id;
    }
    const id = await this.#settings.history.idOf(checksum);
    return images.some(({ Id }) => Id === id) ? id : null;
  }

  async #fromBackups(artifact: WantedArtifact, { backupDirs, signal }: AcquireOptions): Promise<ArtifactHandle | null> {
    const { engine, history } = this.#settings;
    for (const dir of backupDirs) {
      const backup = await readableBackup(dir);
      if (backup?.imageChecksum !== artifact.checksum) continue;
      await history.add(backup.container.Image, backup.imageChecksum);
      try {
        if (!(await loadImage(engine, { dir, backup }, signal))) continue;
        await this.#record.settle(referenceOf(artifact));
        return await this.find(artifact);
      } catch (error) {
        if (artifact.url === '' || signal.aborted) throw error; // otherwise the registry may still have it
      }
    }
    return null;
  }

  /** Never forced. If a container uses the image, Docker refuses, and the image stays on the host and in the record. */
  async #remove(reference: string): Promise<void> {
    if (await this.#settings.engine.removeImage(reference)) await this.#record.forget(reference);
  }
}

/** The name that a pull gives the image; empty if the URL is not pinned. */
function referenceOf({ url }: WantedArtifact): string {
  const pinned = parsePinned(url);
  return pinned === null ? '' : pinnedReference(pinned);
}

function handleOf(artifact: WantedArtifact, location: string): ArtifactHandle {
  return { artifact, location, installedChecksum: artifact.checksum };
}

/** The refusals that need neither Docker nor a registry. */
function requireAcceptable(artifact: WantedArtifact): void {
  const { url, checksum } = artifact;
  if ((parsePinned(url)?.digest ?? checksum) !== checksum) {
    const why = `the image is named ${url}, but the expected digest is ${checksum}`;
    throw new RuntimeError('checksum_mismatch', `${why}: correct the manifest so that they match`);
  }
  if (artifact.signedBy !== undefined && artifact.signedBy.length > 0) throw unsigned(artifact);
}

/** Image signatures cannot be verified here, so requiring one must fail. */
function unsigned({ url }: WantedArtifact): RuntimeError {
  return new RuntimeError(
    'signature_unsupported',
    `the policy requires a signature for ${url}, but this agent verifies signatures of files only: pin the image by its digest and do not require a signature`,
  );
}

function unavailable({ checksum }: WantedArtifact): RuntimeError {
  return new RuntimeError(
    'artifact_unavailable',
    `no local image has the digest ${checksum} and its name is unknown: specify the image of that version`,
  );
}
