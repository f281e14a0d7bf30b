import { basename, dirname, join } from 'node:path';
import {
  attributesOf,
  type FileAttributes,
  followLinks,
  removeDurably,
  renameDurably,
} from '../../host/atomic-file.ts';
import { type FileHashes, hashFileIfThere } from '../../host/file-hash.ts';
import { explainingHostErrors } from '../../host/host-error.ts';
import { partBeside } from '../../host/part-file.ts';
import { requireStarts } from '../artifacts/dry-start.ts';
import { requireExecutable } from '../artifacts/elf-header.ts';
import { fetchArtifact, fetchedPath } from '../artifacts/fetch-artifact.ts';
import { packageOf } from '../artifacts/package-owner.ts';
import { backUpFiles, copyDurably, findInBackups, requireBackup, restoreFile } from '../backup/file-backup.ts';
import {
  type AcquireOptions,
  type ArtifactHandle,
  RuntimeError,
  type WantedArtifact,
} from '../contract/runtime-adapter.ts';
import { findLayout } from '../cosmovisor/layout.ts';
import { planRecordToCarry } from '../cosmovisor/plan-record.ts';
import { ArtifactAttributes } from '../release/artifact-attributes.ts';
import { Cosmovisor } from '../release/cosmovisor.ts';
import { checkReleasePath, otherReleases, type ReleasePath, releasePath } from '../release/release-path.ts';
import { switchRelease, undoRelease } from '../release/release-switch.ts';
import { identityOfProcess, ownerOf } from '../service/service-identity.ts';
import { ConfigFileAdapter } from './config-file-adapter.ts';

export interface FileAdapterSettings {
  /** Absolute path of the binary; a link is followed, or replaced where a command asks for it. */
  readonly installPath: string;
  /** Directory of the releases for a replaced symlink; by default that of the current release. */
  readonly releasesDir?: string | null;
  readonly configRoots: readonly string[];
  readonly allowHttpHosts: readonly string[];
  /** Keys, one of which must have signed every download. If absent, the chain's keys apply. */
  readonly signedBy?: readonly string[] | undefined;
  /** Shared by the whole agent, so that `status()` reuses the hash from the download. */
  readonly hashes: FileHashes;
}

/**
 * The file handling of a `RuntimeAdapter` whose artifact is a binary. The systemd and process adapters extend it with
 * service management (spec "Systemd Adapter"). `RuntimeAdapter` documents the methods.
 */
export abstract class FileAdapter extends ConfigFileAdapter {
  readonly artifactKind = 'file';
  readonly #settings: FileAdapterSettings;
  readonly #attributes = new ArtifactAttributes();

  constructor(settings: FileAdapterSettings) {
    super(settings.configRoots);
    this.#settings = settings;
  }

  /** The file that gets replaced: the install path with its links followed. */
  protected target(): Promise<string> {
    return followLinks(this.#settings.installPath);
  }

  /** `sha256:<hex>` of the installed binary; null when there is none. */
  protected async installedChecksum(): Promise<string | null> {
    return this.#settings.hashes.of(await this.target());
  }

  async cosmovisor(): Promise<Cosmovisor | null> {
    const layout = await findLayout(this.#settings.installPath);
    return layout && new Cosmovisor(layout, this.#settings.hashes);
  }

  override async warnings(): Promise<readonly string[]> {
    const path = await this.target();
    const owner = await packageOf(path);
    const sentence = `${path} belongs to the package ${owner}: the next upgrade of that package overwrites it`;
    return owner === null ? [] : [sentence];
  }

  async acquireArtifact(artifact: WantedArtifact, options: AcquireOptions): Promise<ArtifactHandle> {
    await this.#requirePlace(artifact, knownChecksum(artifact));
    const target = await this.#downloadPath(artifact);
    const attributes = await this.#attributesToGive();
    const known = knownChecksum(artifact);
    const kept = known === null ? null : await findInBackups(options.backupDirs, known);
    const { allowHttpHosts, signedBy } = this.#settings;
    const installedChecksum =
      known !== null && kept !== null
        ? await copyKept(kept, target, attributes, known)
        : await fetchArtifact({ artifact, target, attributes, allowHttpHosts, options, ...(signedBy && { signedBy }) });
    await this.#settings.hashes.learn(target, installedChecksum);
    return { artifact, location: target, installedChecksum };
  }

  async findAcquiredArtifact(artifact: WantedArtifact): Promise<ArtifactHandle | null> {
    const installedChecksum = knownChecksum(artifact);
    if (installedChecksum === null) return null;
    const place = await this.#place(artifact);
    const prepared = place === null || place.newRoot === place.oldRoot ? [] : [place.binary];
    const locations = [await this.#downloadPath(artifact), ...prepared];
    for (const location of locations) {
      if ((await this.#settings.hashes.of(location)) === installedChecksum)
        return { artifact, location, installedChecksum };
    }
    return null;
  }

  async discardArtifact(artifact: WantedArtifact): Promise<void> {
    const path = await this.#downloadPath(artifact);
    for (const leftover of [path, partBeside(path), fetchedPath(path), partBeside(fetchedPath(path))]) {
      if ((await attributesOf(leftover)) !== null) await removeDurably(leftover);
    }
  }

  async verifyArtifact(handle: ArtifactHandle, signal: AbortSignal): Promise<void> {
    const checksum = await hashFileIfThere(handle.location);
    signal.throwIfAborted();
    if (checksum !== handle.installedChecksum) {
      throw new RuntimeError(
        'checksum_mismatch',
        `${handle.location} is ${checksum ?? 'missing'}, expected ${handle.installedChecksum}: the disk is faulty or the file was modified`,
      );
    }
    await this.#settings.hashes.learn(handle.location, checksum);
    const place = await this.#requirePlace(handle.artifact, handle.installedChecksum);
    if (handle.location !== place?.binary) await this.#attributes.give(await this.target(), handle.location);
    await requireExecutable(handle.location);
    await this.#tryIt(handle, signal);
  }

  /** Main process of the service; null when none runs. */
  protected async serviceProcess(): Promise<number | null> {
    return null;
  }

  async #tryIt({ artifact, location: path }: ArtifactHandle, signal: AbortSignal): Promise<void> {
    const pid = await this.serviceProcess();
    const identity = (pid === null ? null : await identityOfProcess(pid)) ?? (await ownerOf(path));
    await requireStarts({ path, wanted: artifact.dryStart ?? null, identity, signal });
  }

  async isArtifactInstalled(installedChecksum: string): Promise<boolean> {
    return (await this.installedChecksum()) === installedChecksum;
  }

  async installArtifact(handle: ArtifactHandle, backupDir: string): Promise<void> {
    const target = await this.target();
    await explainingHostErrors(`install ${target}`, async () => {
      if ((await attributesOf(handle.location)) === null) {
        if ((await this.installedChecksum()) === handle.installedChecksum) return;
        throw new RuntimeError('artifact_missing', `${handle.location} was removed: try the upgrade again`);
      }
      const place = await this.#place(handle.artifact);
      if (handle.location !== place?.binary) await this.#attributes.give(target, handle.location);
      if (place === null) return renameDurably(handle.location, target);
      const layout = place.inside === '' ? null : await findLayout(this.#settings.installPath);
      const plan = layout && (await planRecordToCarry(layout, place.oldRoot, place.newRoot));
      await switchRelease(place, handle.location, backupDir, plan);
    });
  }

  async backupState(backupDir: string, configPaths: readonly string[], signal: AbortSignal): Promise<void> {
    for (const path of configPaths) await this.confine(path);
    const { installPath: artifactPath, hashes } = this.#settings;
    await backUpFiles({ backupDir, artifactPath, configPaths, hashes, signal });
  }

  async restoreArtifact(backupDir: string): Promise<void> {
    const { artifact } = await requireBackup(backupDir);
    if (artifact === null) throw new RuntimeError('backup_corrupt', `the backup ${backupDir} contains no binary`);
    await restoreFile(backupDir, artifact);
    await undoRelease(backupDir); // after the file, so that the link never points to an unverified binary
  }

  /** Beside the binary, so that the swap is a rename (spec: `{InstallTarget}/.download-{name}`). */
  async #downloadPath(artifact: WantedArtifact): Promise<string> {
    const folder = artifact.release?.directory ?? (await this.#place(artifact))?.folder ?? dirname(await this.target());
    return join(folder, downloadName(artifact.name));
  }

  /** The path for a release whose symlink is replaced; null if symlinks are followed. */
  async #place(artifact: WantedArtifact): Promise<ReleasePath | null> {
    const { release } = artifact;
    if (release === undefined) return null;
    const { installPath, releasesDir = null, hashes } = this.#settings;
    const named = await releasePath(installPath, release.directory ?? releasesDir, release.name);
    if (!release.anyWithContent) return named;
    for (const name of await otherReleases(named)) {
      const other = await releasePath(installPath, releasesDir, name);
      if ((await hashes.of(other.binary)) === knownChecksum(artifact)) return other;
    }
    return named;
  }

  /**
   * @param installedChecksum null if not yet known; an existing binary at the path is then checked by the next call
   * @throws RuntimeError when the link can't be replaced for this artifact
   */
  async #requirePlace(artifact: WantedArtifact, installedChecksum: string | null): Promise<ReleasePath | null> {
    const place = await this.#place(artifact);
    if (place === null) return null;
    const occupiedBy = artifact.release?.replacesOther ? null : await this.#settings.hashes.of(place.binary);
    await checkReleasePath(place, occupiedBy, installedChecksum ?? occupiedBy ?? '');
    return place;
  }

  /** The owner and mode of the replaced binary, or the agent's user and 0755 if there is none. */
  async #attributesToGive(): Promise<FileAttributes> {
    const old = await attributesOf(await this.target());
    if (old !== null) return { mode: old.mode, uid: old.uid, gid: old.gid };
    return { mode: 0o755, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  }
}

/** The name of a component's binary between its download and its install. */
export function downloadName(binaryName: string): string {
  return `.download-${basename(binaryName)}`;
}

async function copyKept(kept: string, target: string, attributes: FileAttributes, checksum: string): Promise<string> {
  await explainingHostErrors(`copy ${kept} to ${target}`, async () => {
    await copyDurably(kept, partBeside(target), attributes);
    await renameDurably(partBeside(target), target);
  });
  return checksum;
}

/** The checksum of the file to install; null for an archive member that has not been unpacked yet. */
function knownChecksum({ checksum, member, installedChecksum }: WantedArtifact): string | null {
  return installedChecksum ?? (member === null ? checksum : null);
}
