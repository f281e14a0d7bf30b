import { basename, dirname, join } from 'node:path';
import { attributesOf, followLinks, renameDurably } from '../../host/atomic-file.ts';
import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import { hashFileIfThere } from '../../host/file-hash.ts';
import { explainingHostErrors } from '../../host/host-error.ts';
import { resolveLinks } from '../../host/resolve-links.ts';
import { isDebianPackage } from '../artifacts/archive/archive-format.ts';
import { requireExecutable } from '../artifacts/elf-header.ts';
import { requireBackup, restoreFile } from '../backup/file-backup.ts';
import { reserveReleaseFiles } from '../backup/reserve-files.ts';
import {
  type ArtifactHandle,
  knownChecksum,
  type ReservedAttempt,
  RuntimeError,
  type WantedArtifact,
} from '../contract/runtime-adapter.ts';
import { findLayout, planRecordToCarry } from '../cosmovisor/layout.ts';
import { ArtifactAttributes } from '../release/artifact-attributes.ts';
import { checkReleasePath, otherReleases, type ReleasePath, releasePath } from '../release/release-path.ts';
import { earlierReleases, switchRelease } from '../release/release-switch.ts';
import { claimedRelease, releaseChecksum } from '../tree/inventory.ts';
import type { ReleaseKind, ReleaseSettings, Trial } from './release-kind.ts';

/** The name of a component's binary between its download and its install. */
export function downloadName(binaryName: string): string {
  return `.download-${basename(binaryName)}`;
}

/** A release that is one binary. It is renamed over the old one, or moved to its own path that a symlink then names. */
export class SingleFile implements ReleaseKind {
  readonly #settings: ReleaseSettings;
  readonly #backupDirs: () => Promise<readonly string[]>;
  readonly #attributes = new ArtifactAttributes();

  constructor(settings: ReleaseSettings, backupDirs: () => Promise<readonly string[]>) {
    this.#settings = settings;
    this.#backupDirs = backupDirs;
  }

  /** Beside the binary, so that the swap is a rename (spec: `{InstallTarget}/.download-{name}`). */
  async downloadPath(artifact: WantedArtifact): Promise<string> {
    const folder = artifact.release?.directory ?? (await this.#place(artifact))?.folder;
    return join(folder ?? dirname(resolveLinks(this.#settings.installPath)), downloadName(artifact.name));
  }

  /** The download, or a release that is already in its own path. */
  async find(artifact: WantedArtifact, installedChecksum: string): Promise<ArtifactHandle | null> {
    const place = await this.#place(artifact);
    const prepared = place === null || place.newRoot === place.oldRoot ? [] : [place.binary];
    for (const location of [await this.downloadPath(artifact), ...prepared]) {
      if ((await releaseChecksum(location, this.#settings.hashes)) !== installedChecksum) continue;
      // A crash may have come between the download of a package and its staging.
      if (artifact.layout === 'file' || !(await isDebianPackage(location)))
        return { artifact, location, installedChecksum };
    }
    return null;
  }

  /**
   * @param installedChecksum null if not yet known; an existing binary at the path is then checked by the next call
   * @throws RuntimeError when the link can't be replaced for this artifact
   */
  async requirePlace(artifact: WantedArtifact, installedChecksum: string | null): Promise<ReleasePath | null> {
    const place = await this.#place(artifact);
    if (place === null) return null;
    const { hashes } = this.#settings;
    const occupiedBy = artifact.release?.replacesOther ? null : await releaseChecksum(place.binary, hashes);
    await checkReleasePath(place, occupiedBy, installedChecksum ?? occupiedBy ?? '');
    return place;
  }

  async verify({ artifact, location, installedChecksum }: ArtifactHandle, signal: AbortSignal): Promise<Trial> {
    const { hashes } = this.#settings;
    const onDisk = await hashFileIfThere(location);
    signal.throwIfAborted();
    if (onDisk !== null) await hashes.learn(location, onDisk);
    const checksum = await releaseChecksum(location, hashes);
    if (checksum !== installedChecksum) {
      throw new RuntimeError(
        'checksum_mismatch',
        `${location} is ${checksum ?? 'missing'}, expected ${installedChecksum}: the disk is faulty or the file was modified`,
      );
    }
    const place = await this.requirePlace(artifact, installedChecksum);
    if (location !== place?.binary) await this.#attributes.give(await this.#target(), location);
    await requireExecutable(location);
    const roots = place === null || place.inside === '' ? null : { installed: place.oldRoot, trial: place.newRoot };
    return { binary: location, libraryDirs: [], roots };
  }

  /** Nothing to add: `backup_state` has copied the binary. */
  async backUp(): Promise<void> {
    return;
  }

  async reserve(reserve: ReserveBuilder, { artifact }: ReservedAttempt): Promise<void> {
    // Behind a symlink that is replaced, the old binary stays where it is.
    const place = await this.#place(artifact);
    const replaced = place?.link ?? (await this.#target());
    await reserve.keep(replaced);
    // The hard link changed the binary's ctime, so the swap would copy its attributes again while the node is down.
    const checksum = place === null ? knownChecksum(artifact) : null;
    const download = checksum === null ? null : await this.find(artifact, checksum);
    if (download !== null) await this.#attributes.give(replaced, download.location);
    await reserveReleaseFiles(reserve, dirname(replaced));
  }

  async install(handle: ArtifactHandle, backupDir: string): Promise<void> {
    const { installPath, hashes } = this.#settings;
    const target = await this.#target();
    await explainingHostErrors(`install ${target}`, async () => {
      if ((await attributesOf(handle.location)) === null) {
        if ((await hashes.of(target)) === handle.installedChecksum) return;
        throw new RuntimeError('artifact_missing', `${handle.location} was removed: try the upgrade again`);
      }
      const place = await this.#place(handle.artifact);
      if (handle.location !== place?.binary) await this.#attributes.give(target, handle.location);
      if (place === null) return renameDurably(handle.location, target);
      const layout = place.inside === '' ? null : await findLayout(installPath);
      const plan = layout && (await planRecordToCarry(layout, place.oldRoot, place.newRoot));
      await switchRelease(place, handle.location, backupDir, plan, {
        isRollback: handle.artifact.release?.anyWithContent ?? true,
        keepFiles: this.#settings.keepFiles,
      });
    });
  }

  async restore(backupDir: string): Promise<void> {
    const { artifact } = await requireBackup(backupDir);
    if (artifact === null) throw new RuntimeError('backup_corrupt', `the backup ${backupDir} contains no binary`);
    await restoreFile(backupDir, artifact);
  }

  #target(): Promise<string> {
    return followLinks(this.#settings.installPath);
  }

  /** The path for a release whose symlink is replaced; null if symlinks are followed. */
  async #place(artifact: WantedArtifact): Promise<ReleasePath | null> {
    const { release } = artifact;
    const { installPath, releasesDir = null, hashes } = this.#settings;
    if (release === undefined) {
      // Cosmovisor moved the link whatever the manifest says, and the old binary needs the old libraries.
      const hasMoreFiles = (await claimedRelease(installPath, hashes))?.inventory;
      return hasMoreFiles && (await findLayout(installPath)) ? this.#earlierPlace(artifact) : null;
    }
    const named = await releasePath(installPath, release.directory ?? releasesDir, release.name);
    if (!release.anyWithContent) return named;
    const earlier = await this.#earlierPlace(artifact);
    if (earlier !== null) return earlier;
    for (const name of await otherReleases(named)) {
      const other = await releasePath(installPath, releasesDir, name);
      if ((await releaseChecksum(other.binary, hashes)) === knownChecksum(artifact)) return other;
    }
    return named;
  }

  /** Where the symlink pointed when this release last ran. That may be outside `releases_dir`, as `genesis` is. */
  async #earlierPlace(artifact: WantedArtifact): Promise<ReleasePath | null> {
    const { installPath, hashes } = this.#settings;
    for (const place of await earlierReleases(installPath, await this.#backupDirs())) {
      const checksum = await releaseChecksum(place.binary, hashes);
      if (checksum !== null && checksum === knownChecksum(artifact)) return place;
    }
    return null;
  }
}
