import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { followLinks } from '../../host/atomic-file.ts';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import { type FileHashes, fingerprintOf } from '../../host/file-hash.ts';
import { backupRoot } from '../backup/backup-manifest.ts';
import { backUpFiles, requireBackupPossible } from '../backup/file-backup.ts';
import { reserveConfigs, reserveRewrite, reserveServiceFiles } from '../backup/reserve-files.ts';
import type { HookRunner } from '../contract/hook-contract.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  type ReservedAttempt,
  type RuntimeAdapter,
  RuntimeError,
  type RuntimeStatus,
  type StartOptions,
  type WantedArtifact,
} from '../contract/runtime-adapter.ts';
import { ConfigFileAdapter } from '../files/config-file-adapter.ts';
import type { ContainerView, DockerApi } from './api/docker-api.ts';
import { reserveContainer, saveContents } from './backup/complete-backup.ts';
import {
  type ContainerBackup,
  keptBackups,
  keptIn,
  readableBackup,
  withArgs,
  writeContainerBackup,
} from './backup/container-backup.ts';
import { LegacyBackups } from './backup/legacy-backups.ts';
import { removeStagedImage, stageImage } from './backup/saved-image.ts';
import { noteOverwritten, savedLayerHasFiles } from './backup/saved-layer.ts';
import type { PullBackoff } from './images/image-pull.ts';
import { ImageHistory } from './images/image-records.ts';
import { ImageStore } from './images/image-store.ts';
import { isRollback, NodeImages } from './images/node-images.ts';
import { defaultDockerConfig } from './images/registry-credentials.ts';
import { layerConflicts } from './preflight/layer-checks.ts';
import { Preflight } from './preflight/preflight.ts';
import { ExitRecord } from './service/container-exit.ts';
import { ContainerHold } from './service/container-hold.ts';
import { ContainerHooks } from './service/container-hooks.ts';
import { ContainerService } from './service/container-service.ts';
import { Instances } from './service/instances.ts';
import { ServiceRecordFile } from './service/service-record.ts';
import type { SourceSettings } from './sources/container-sources.ts';
import { WrapperBuilds } from './sources/wrapper/wrapper-builds.ts';
import { ContainerDefinition } from './swap/container-definition.ts';
import { ContainerInstaller } from './swap/container-installer.ts';
import { ContainerSwap, isComplete } from './swap/container-swap.ts';

/**
 * How long startup waits for the backups of release 0.1.0 to be converted. Longer conversions run in the background.
 */
const CONVERSION_WAIT_MS = 10_000;
/** Timeout for a check that takes no signal. */
const CHECK_MS = 60_000;

/** A component that runs in a container, from the agent's configuration. */
export interface DockerComponent extends SourceSettings {
  readonly binaryName: string;
  /** Name of the container, without Docker's leading slash. */
  readonly container: string;
  readonly configRoots: readonly string[];
  readonly stateDir: string;
  /** Path on the host. Without it, hooks cannot use `{data_dir}`. */
  readonly dataDir?: string | null;
  /** `backup_dir`, which takes the place of the data directory for backups. */
  readonly backupHome?: string | undefined;
  /** Binaries in the image, besides the container's own, that hooks may run. */
  readonly hookPrograms?: readonly string[];
}

/** Manages a container, its image and its configs (spec "Docker Adapter"). See `RuntimeAdapter`. */
export class DockerAdapter extends ConfigFileAdapter implements RuntimeAdapter {
  readonly runtimeType = 'docker';
  readonly artifactKind = 'image';
  readonly hooks: HookRunner;
  readonly definition: ContainerDefinition;
  readonly #engine: DockerApi;
  readonly #service: ContainerService;
  readonly #store: ImageStore;
  readonly #images: NodeImages;
  readonly #swap: ContainerSwap;
  readonly #hashes: FileHashes;
  readonly #hold: ContainerHold;
  readonly #installer: ContainerInstaller;
  readonly #preflight: Preflight;
  readonly #legacy: LegacyBackups;
  readonly #backupRoot: string | null;
  readonly #folder: string;

  constructor(
    component: DockerComponent,
    parts: {
      readonly engine: DockerApi;
      readonly hashes: FileHashes;
      readonly dockerConfig?: string;
      readonly backoff?: PullBackoff;
    },
  ) {
    super(component.configRoots);
    const folder = join(component.stateDir, 'docker', component.binaryName);
    this.#folder = folder;
    const name = component.container;
    this.#engine = parts.engine;
    const { dataDir = null, hookPrograms = [] } = component;
    this.hooks = new ContainerHooks({ container: name, dataDir, hookPrograms }, this.#engine);
    const { engine } = parts;
    const instances = new Instances(name, engine, dataDir);
    this.#hashes = parts.hashes;
    const record = new ServiceRecordFile(join(folder, 'service.json'));
    const exits = new ExitRecord(engine, join(folder, 'last-exit.json'));
    this.#hold = new ContainerHold(name, engine, record, exits);
    this.#service = new ContainerService({ name, engine, instances, record, hold: this.#hold, exits });
    this.#swap = new ContainerSwap(engine, instances);
    const history = new ImageHistory(join(folder, 'image-history.json'));
    this.#installer = new ContainerInstaller({
      engine,
      record,
      service: this.#service,
      swap: this.#swap,
      history,
    });
    this.#legacy = new LegacyBackups(engine, instances);
    this.#backupRoot = dataDir === null ? null : backupRoot(component.backupHome ?? dataDir);
    const { dockerConfig = defaultDockerConfig() } = parts;
    const managed = { name, engine, folder, dockerConfig, settings: component, backupRoot: this.#backupRoot };
    this.#preflight = new Preflight({ ...managed, swap: this.#swap, history });
    this.#store = new ImageStore({ ...managed, history, backoff: parts.backoff });
    this.#images = new NodeImages({ ...managed, store: this.#store, builds: new WrapperBuilds(managed) });
    this.definition = new ContainerDefinition({ ...managed, installer: this.#installer });
  }

  serviceName(): string {
    return this.#service.name;
  }

  /** The hold needs no setup, as it uses the restart policy. Cleans up after a killed agent or release 0.1.0. */
  async prepare(): Promise<void> {
    await this.#hold.payOwedPolicy();
    // Docker may start after the agent. In that case the next upgrade cleans up.
    await this.#preflight.cleanUp().catch(() => undefined);
    if (this.#backupRoot === null) return;
    await Promise.race([this.#legacy.convert(this.#backupRoot), sleep(CONVERSION_WAIT_MS, undefined, { ref: false })]);
  }

  leave(): Promise<void> {
    return this.#hold.leave();
  }

  override async requireReady(next?: WantedArtifact): Promise<void> {
    await this.requireOnlyInstance();
    await this.#preflight.requireReplaceable(await this.#container(), AbortSignal.timeout(CHECK_MS), next);
  }

  async requireOnlyInstance(): Promise<void> {
    const { otherInstances = [] } = await this.status();
    if (otherInstances.length === 0) return;
    throw new RuntimeError(
      'fence_violated',
      `a second instance of ${this.#service.name} is running: ${otherInstances.join(', ')}; stop and remove it, then try again`,
    );
  }

  override async warnings(): Promise<readonly string[]> {
    return this.#legacy.warnings();
  }

  async status(): Promise<RuntimeStatus> {
    await this.#hold.payOwedPolicy();
    return this.#service.status((view) => this.#images.checksumOf(view));
  }

  isHeld(): Promise<boolean> {
    return this.#service.isHeld();
  }

  async start(options: StartOptions): Promise<void> {
    await this.#installer.recreateIfRemoved(options.signal);
    try {
      await this.#service.start(options);
    } finally {
      // One that stays is removed at the confirmation, and must not undo a good start.
      await this.#swap.removePlaceholder().catch(() => undefined);
    }
  }

  async stop(signal: AbortSignal, isByHand?: boolean): Promise<void> {
    await this.#installer.prepareSwap().catch(() => undefined); // it only saves downtime: the swap repeats it
    await this.#service.stop(signal, isByHand);
  }

  waitUntilGone(signal: AbortSignal): Promise<void> {
    return this.#service.waitUntilGone(signal);
  }

  onStartInHold(listener: () => Promise<void>): void {
    this.#service.onStartInHold = listener;
  }

  hold(): Promise<void> {
    return this.#service.hold();
  }

  async release(): Promise<void> {
    await this.#installer.recreateIfRemoved();
    await this.#swap.removePlaceholder();
    await this.#service.release();
  }

  async checkArtifact(
    artifact: WantedArtifact,
    options?: Pick<AcquireOptions, 'backupDirs'>,
  ): Promise<readonly string[]> {
    await this.#store.check(artifact, options?.backupDirs ?? []);
    return this.#preflight.checkFiles(await this.#container(), artifact);
  }

  async acquireArtifact(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle> {
    const handle = await this.#images.acquire(artifact, options);
    if (this.#backupRoot === null) return handle;
    const { Image } = await this.#container();
    await stageImage(this.#engine, this.#backupRoot, Image, options.signal, this.serviceName());
    return handle;
  }

  findAcquiredArtifact(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    return this.#images.find(artifact);
  }

  /** An agent that was killed while it verified may have left a container of the image. */
  async discardArtifact(artifact: WantedArtifact): Promise<void> {
    await this.#preflight.cleanUp();
    await this.#images.discard(artifact);
    if (this.#backupRoot !== null) await removeStagedImage(this.#backupRoot, this.serviceName());
  }

  async verifyArtifact(handle: ArtifactHandle, signal: AbortSignal): Promise<string | null> {
    const image = await this.#store.verify(handle, signal);
    const container = await this.#container();
    const args = await this.definition.argsFor(container, handle.artifact, null);
    return this.#preflight.requireImage(withArgs(await this.#backupOf(container), args), handle, image, signal);
  }

  async isArtifactInstalled(installedChecksum: string): Promise<boolean> {
    const container = await this.#engine.container(this.#service.name);
    if (container === null || !isComplete(container)) return false;
    return (await this.#images.checksumOf(container)) === installedChecksum;
  }

  async installArtifact(handle: ArtifactHandle, dir: string, signal: AbortSignal): Promise<void> {
    await this.#legacy.idle();
    const kept = await keptIn(dir);
    const args = await this.definition.argsFor(kept.backup.container, handle.artifact, dir);
    await this.#installer.install(kept, await this.#images.nameForInstall(kept, handle), args, signal);
  }

  async checkBackup(backupDir: string, configPaths: readonly string[]): Promise<void> {
    for (const path of configPaths) await this.confine(path);
    await this.#swap.requireNames(await keptBackups(dirname(backupDir)));
    await requireBackupPossible({ backupDir, artifactPath: null, configPaths });
  }

  async backupState(
    backupDir: string,
    configPaths: readonly string[],
    signal: AbortSignal,
    next?: WantedArtifact,
  ): Promise<void> {
    for (const path of configPaths) await this.confine(path);
    const container = await this.#container();
    await this.#preflight.requireReplaceable(container, signal, next);
    await this.#legacy.convert(dirname(backupDir));
    await this.#swap.requireNames(await keptBackups(dirname(backupDir)));
    signal.throwIfAborted();
    const rollback = next && isRollback(next) && { undoes: next.definition?.undoesAttemptId || null };
    const kept = { dir: backupDir, backup: { ...(await this.#backupOf(container)), ...(rollback && { rollback }) } };
    await writeContainerBackup(backupDir, kept.backup);
    await saveContents(this.#engine, kept, signal);
    await this.#installer.noteBackup(kept);
    await backUpFiles({ backupDir, artifactPath: null, configPaths, hashes: this.#hashes, signal });
  }

  /** Conflicts that the verification has let pass go to the image. */
  async backUpReplaced({ location }: ArtifactHandle, dir: string): Promise<void> {
    if (!(await savedLayerHasFiles(dir))) return;
    const { backup } = await keptIn(dir);
    await noteOverwritten(dir, await layerConflicts(this.#engine, this.#swap, backup, location));
  }

  async reserveForRollback(reserve: ReserveBuilder, { artifact, backupDir, signal }: ReservedAttempt): Promise<void> {
    for (const path of await this.definition.filesToChange(artifact, backupDir))
      await reserveRewrite(reserve, await followLinks(path));
    await reserveConfigs(reserve, backupDir);
    await reserveServiceFiles(reserve, this.#folder);
    await reserveContainer(reserve, this.#engine, signal);
  }

  async fingerprint(handle: ArtifactHandle, configPaths: readonly string[]): Promise<string> {
    const [container, image] = await Promise.all([this.#container(), this.#engine.image(handle.location)]);
    const { Id, Config, HostConfig, NetworkSettings } = container;
    const networks = Object.keys(NetworkSettings.Networks ?? {});
    return JSON.stringify([Id, Config, HostConfig, networks, image?.Id, fingerprintOf(configPaths)]);
  }

  override async removeBackup(dir: string): Promise<void> {
    await this.#legacy.idle();
    const backup = await readableBackup(dir);
    const others = (await keptBackups(dirname(dir))).filter((other) => other.dir !== dir);
    if (backup !== null) await this.#legacy.removeContainerOf({ dir, backup }, others);
    await super.removeBackup(dir);
  }

  override async writeConfig(path: string, content: Uint8Array): Promise<void> {
    await super.writeConfig(path, content);
    await this.#installer.stopIfStartedEarly();
  }

  override async restoreConfig(backupDir: string, path: string): Promise<void> {
    await super.restoreConfig(backupDir, path);
    await this.#installer.stopIfStartedEarly();
  }

  override async isBackedUp(backupDir: string): Promise<boolean> {
    return (await super.isBackedUp(backupDir)) && (await readableBackup(backupDir)) !== null;
  }

  async restoreArtifact(dir: string, signal: AbortSignal): Promise<void> {
    await this.#legacy.idle();
    const kept = await keptIn(dir);
    await this.#images.restoreName(kept, signal);
    await this.#installer.restore(kept, signal);
  }

  /** Removes the images that no remaining backup needs. */
  async confirm(backupDir: string, armedChecksum?: string): Promise<void> {
    await this.#legacy.convert(dirname(backupDir));
    await this.#preflight.cleanUp();
    const kept = await keptBackups(dirname(backupDir));
    const current = await this.#images.checksumOf(await this.#container());
    const needed = [current, armedChecksum ?? current, ...kept.map(({ backup }) => backup.imageChecksum)];
    await this.#images.prune(new Set(needed));
  }

  logTail(maxLines: number): Promise<string[]> {
    return this.#service.logTail(maxLines);
  }

  async #backupOf(container: ContainerView): Promise<ContainerBackup> {
    const [image, imageChecksum] = await Promise.all([
      this.#store.imageOf(container),
      this.#images.checksumOf(container),
    ]);
    const RestartPolicy = await this.#hold.operatorsPolicy(container);
    const asMade = { ...container, HostConfig: { ...container.HostConfig, RestartPolicy } };
    return { format: 1 as const, container: asMade, image, imageChecksum };
  }

  async #container(): Promise<ContainerView> {
    const container = await this.#engine.container(this.#service.name);
    if (container !== null) return container;
    throw new RuntimeError(
      'container_not_found',
      `there is no container ${this.#service.name} any more: create it again`,
    );
  }
}
