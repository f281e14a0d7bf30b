import { join } from 'node:path';
import { describeError } from '../../errors/agent-error.ts';
import { attributesOf, removeDurably } from '../../host/atomic-file.ts';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import { fingerprintOf, pathsBelow } from '../../host/file-hash.ts';
import { programType } from '../../host/file-type.ts';
import { partBeside } from '../../host/part-file.ts';
import { namesInFolder } from '../../host/read-if-there.ts';
import { isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { DEFAULT_DRY_START, trialNotes, trialOutput } from '../artifacts/dry-start.ts';
import { packageOf } from '../artifacts/package-owner.ts';
import { backupRoot } from '../backup/backup-manifest.ts';
import { backUpFiles, requireBackupPossible } from '../backup/file-backup.ts';
import { reserveConfigs } from '../backup/reserve-files.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  knownChecksum,
  type LockWait,
  type ReservedAttempt,
  RuntimeError,
  type RuntimeStatus,
  type WantedArtifact,
} from '../contract/runtime-adapter.ts';
import { findLayout } from '../cosmovisor/layout.ts';
import { fetchedPath } from '../kinds/fetcher.ts';
import { DebianPackage } from '../kinds/package/debian-package.ts';
import { readReleaseBackup, releaseBackupsOf, saveOriginals } from '../kinds/release-backup.ts';
import type { ReleaseKind, ReleaseSettings } from '../kinds/release-kind.ts';
import { SingleFile } from '../kinds/single-file.ts';
import { FileTree } from '../kinds/tree/file-tree.ts';
import { listedPath } from '../kinds/tree/stage-files.ts';
import { tryRelease } from '../kinds/trial-run.ts';
import { Cosmovisor } from '../release/cosmovisor.ts';
import { undoRelease } from '../release/release-switch.ts';
import { SecondInstances } from '../service/second-instances.ts';
import { identityOfProcess, ownerOf } from '../service/service-identity.ts';
import { claimedRelease, releaseChecksum } from '../tree/inventory.ts';
import { isSwitchStarted, readStaged, removeStaging, stagingDirectories } from '../tree/staged-release.ts';
import { acquireRelease } from './acquire-release.ts';
import { checkRelease } from './check-release.ts';
import { ConfigFileAdapter } from './config-file-adapter.ts';

/**
 * The file handling of a `RuntimeAdapter` whose artifact is installed as files. It passes each step to the release's
 * kind. The systemd and process adapters extend it with service management (spec "Systemd Adapter"). `RuntimeAdapter`
 * documents the methods.
 */
export abstract class FileAdapter extends ConfigFileAdapter {
  readonly artifactKind = 'file';
  readonly #settings: ReleaseSettings;
  readonly #single: SingleFile;
  readonly #kinds: { readonly tree: FileTree; readonly package: DebianPackage };
  readonly #instances: SecondInstances | null;

  constructor(settings: ReleaseSettings) {
    super(settings.configRoots);
    this.#settings = settings;
    this.#single = new SingleFile(settings, () => this.#backupDirs());
    this.#kinds = { tree: new FileTree(settings), package: new DebianPackage(settings) };
    const { installPath, dataDir } = settings;
    this.#instances = dataDir === undefined ? null : new SecondInstances({ installPath, dataDir });
  }

  async otherInstances(status: RuntimeStatus): Promise<string[]> {
    return this.#instances?.beside([status, ...(status.companions ?? [])]) ?? [];
  }

  /** `sha256:<hex>` that identifies the installed release; null when there is none. */
  protected installedChecksum(): Promise<string | null> {
    return releaseChecksum(this.#settings.installPath, this.#settings.hashes);
  }

  /** Main process of the service; null when none runs. */
  protected async serviceProcess(): Promise<number | null> {
    return null;
  }

  async cosmovisor(): Promise<Cosmovisor | null> {
    const layout = await findLayout(this.#settings.installPath);
    return layout && new Cosmovisor(layout, this.#settings.hashes, this.#settings.keepFiles);
  }

  override async warnings(): Promise<readonly string[]> {
    const path = resolveLinks(this.#settings.installPath);
    // The agent asks at its start, which a slow lookup must not prevent: an armed node needs it at the fork.
    const ofPackage = await packageOf(path).then(
      (owner) => owner && `${path} belongs to the package ${owner}: the next upgrade of that package overwrites it`,
      (error: unknown) =>
        `could not find out whether ${path} belongs to a package (dpkg-query): ${describeError(error).message}`,
    );
    return [...(ofPackage ? [ofPackage] : []), ...(await this.#cosmovisorWarnings())];
  }

  async #cosmovisorWarnings(): Promise<string[]> {
    const { installPath, dataDir, backupHome = dataDir } = this.#settings;
    const layout = await findLayout(installPath);
    if (layout === null || backupHome === undefined || !isWithin(join(layout.home, 'data'), backupHome)) return [];
    return [
      `Cosmovisor copies ${backupHome} before its switch, and cannot read the agent's backups there unless it runs as root: set backup_dir in agent.yaml, or UNSAFE_SKIP_BACKUP=true for Cosmovisor`,
    ];
  }

  async checkArtifact(
    artifact: WantedArtifact,
    options: Pick<AcquireOptions, 'signal' | 'backupDirs'>,
  ): Promise<string[]> {
    const notes = await checkRelease(artifact, this.#settings, this.#single, options);
    return [...notes, ...(await trialNotes(options.signal))];
  }

  async installedOutput(args: readonly string[], signal: AbortSignal): Promise<string | null> {
    const path = resolveLinks(this.#settings.installPath);
    if ((await attributesOf(path)) === null || (await programType(path)) !== 'elf') return null;
    const pid = await this.serviceProcess();
    const identity = (pid === null ? null : await identityOfProcess(pid)) ?? (await ownerOf(path));
    return trialOutput({ path, wanted: { ...DEFAULT_DRY_START, args }, identity, signal });
  }

  listedPaths({ files = [] }: WantedArtifact): string[] {
    return files.map((file) => listedPath(file, files, this.#settings));
  }

  async acquireArtifact(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle> {
    await this.#removeStaging(artifact);
    const target = await this.#single.downloadPath(artifact);
    try {
      const installedChecksum = await acquireRelease({ artifact, target, settings: this.#settings, options });
      requireRecorded(artifact, installedChecksum);
      return this.#findStaged(artifact, installedChecksum) ?? { artifact, location: target, installedChecksum };
    } catch (error) {
      await this.discardArtifact(artifact).catch(() => undefined); // the first error is the cause
      throw error;
    }
  }

  async findAcquiredArtifact(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    const checksum = knownChecksum(artifact);
    if (checksum === null) return null;
    const staged = this.#findStaged(artifact, checksum);
    if (staged !== null) return (await this.isArtifactInstalled(checksum)) ? null : staged;
    // Pointing a symlink back would leave the operator's files in the newer directory.
    if (artifact.release?.anyWithContent && (await releaseBackupsOf(await this.#backupDirs(), checksum)).length > 0)
      return null;
    return this.#single.find(artifact, checksum);
  }

  async discardArtifact(artifact: WantedArtifact): Promise<void> {
    await this.#removeStaging(artifact);
    const path = await this.#single.downloadPath(artifact);
    for (const leftover of [path, partBeside(path), fetchedPath(path), partBeside(fetchedPath(path))]) {
      if ((await attributesOf(leftover)) !== null) await removeDurably(leftover);
    }
  }

  async downloadPaths(artifact: WantedArtifact): Promise<string[]> {
    return [await this.#single.downloadPath(artifact), ...this.#stagingDirectories(artifact)];
  }

  async verifyArtifact(handle: ArtifactHandle, signal: AbortSignal): Promise<string | null> {
    const trial = await this.#kind(handle).verify(handle, signal);
    return tryRelease(trial, handle.artifact, this.#settings, await this.serviceProcess(), signal);
  }

  /** The inventory is compared first, so that the usual answer during the downtime does not depend on its length. */
  async isArtifactInstalled(installedChecksum: string): Promise<boolean> {
    const claimed = await claimedRelease(this.#settings.installPath, this.#settings.hashes);
    if (claimed?.checksum !== installedChecksum) return false;
    return claimed.inventory === null || (await this.installedChecksum()) === installedChecksum;
  }

  installArtifact(handle: ArtifactHandle, backupDir: string, signal = NEVER): Promise<void> {
    return this.#kind(handle).install(handle, backupDir, signal);
  }

  async checkBackup(backupDir: string, configPaths: readonly string[]): Promise<void> {
    for (const path of configPaths) await this.confine(path);
    await requireBackupPossible({ backupDir, artifactPath: this.#settings.installPath, configPaths });
  }

  async backupState(backupDir: string, configPaths: readonly string[], signal: AbortSignal): Promise<void> {
    for (const path of configPaths) await this.confine(path);
    const { installPath: artifactPath, hashes } = this.#settings;
    await backUpFiles({ backupDir, artifactPath, configPaths, hashes, signal });
  }

  backUpReplaced(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void> {
    return this.#kind(handle).backUp(handle, backupDir, signal);
  }

  async refreshBackup(artifact: WantedArtifact, backupDir: string, signal: AbortSignal): Promise<void> {
    const backup = await readReleaseBackup(backupDir);
    if (backup?.kind !== 'tree' || !(await this.#kinds.tree.wasEditedSince(backup))) return;
    const handle = await this.findAcquiredArtifact(artifact);
    if (handle !== null) await this.backUpReplaced(handle, backupDir, signal);
  }

  async lockInstaller(backupDir: string, wait: LockWait): Promise<void> {
    if ((await readReleaseBackup(backupDir))?.kind === 'package') await this.#kinds.package.lock.take(wait);
  }

  unlockInstaller(): Promise<void> {
    return this.#kinds.package.lock.release();
  }

  async reserveForRollback(reserve: ReserveBuilder, attempt: ReservedAttempt): Promise<void> {
    await this.#kind((await readReleaseBackup(attempt.backupDir)) ?? {}).reserve(reserve, attempt);
    await reserveConfigs(reserve, attempt.backupDir);
    await this.reserveForService(reserve);
  }

  async fingerprint(handle: ArtifactHandle, configPaths: readonly string[], backupDir: string): Promise<string | null> {
    const backup = await readReleaseBackup(backupDir);
    if (backup?.kind === 'package') return null; // its state is in dpkg's database
    const release = backup
      ? [...backup.entries.map(({ path }) => join(backup.root, path)), ...backup.outgoing, ...backup.added]
      : [];
    return fingerprintOf([this.#settings.installPath, ...release, ...pathsBelow(handle.location), ...configPaths]);
  }

  /** Reserves what a hold, a stop and a start write. */
  protected async reserveForService(_reserve: ReserveBuilder): Promise<void> {
    return;
  }

  async removeReplaced(): Promise<void> {
    await this.#removeStaging();
  }

  async restoreArtifact(backupDir: string, signal = NEVER): Promise<void> {
    await this.#kind((await readReleaseBackup(backupDir)) ?? {}).restore(backupDir, signal);
    await undoRelease(backupDir, this.#settings.keepFiles); // after the files, so that the link never points to an unverified binary
  }

  override async removeBackup(backupDir: string): Promise<void> {
    await saveOriginals(backupDir);
    await super.removeBackup(backupDir);
  }

  #kind({ kind }: Pick<ArtifactHandle, 'kind'>): ReleaseKind {
    return kind === undefined ? this.#single : this.#kinds[kind];
  }

  #findStaged(artifact: WantedArtifact, installedChecksum: string): ArtifactHandle | null {
    for (const location of this.#stagingDirectories(artifact)) {
      const staged = readStaged(location);
      if (staged?.checksum !== installedChecksum) continue;
      // Since it was staged, somebody may have pointed a symlink elsewhere.
      const stillFits = staged.kind === 'package' || staged.replaces === resolveLinks(this.#settings.installPath);
      if (stillFits || isSwitchStarted(location)) return { artifact, location, installedChecksum, kind: staged.kind };
    }
    return null;
  }

  async #removeStaging(artifact?: WantedArtifact): Promise<void> {
    for (const staging of this.#stagingDirectories(artifact)) await removeStaging(staging);
  }

  #stagingDirectories(artifact?: WantedArtifact): string[] {
    return stagingDirectories(this.#settings, artifact?.release?.directory);
  }

  async #backupDirs(): Promise<string[]> {
    if (this.#settings.dataDir === undefined) return [];
    const root = backupRoot(this.#settings.backupHome ?? this.#settings.dataDir);
    return (await namesInFolder(root)).map((name) => join(root, name));
  }
}

const NEVER = new AbortController().signal;

function requireRecorded({ installedChecksum, member, name }: WantedArtifact, found: string): void {
  if (installedChecksum === undefined || installedChecksum === found) return;
  throw new RuntimeError(
    'checksum_mismatch',
    `"${member ?? name}" of the download is ${found}, but this node recorded ${installedChecksum}: the download is correct, so the node's record is wrong, or is of a release with further files`,
  );
}
