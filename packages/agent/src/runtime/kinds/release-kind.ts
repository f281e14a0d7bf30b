import type { ReserveBuilder } from '../../host/disk-reserve.ts';
import type { FileHashes } from '../../host/file-hash.ts';
import type { DownloadPolicy } from '../artifacts/download/download-policy.ts';
import type { ArtifactHandle, ReservedAttempt } from '../contract/runtime-adapter.ts';

/** What agent.yaml says about the files of a component. */
export interface ReleaseSettings extends DownloadPolicy {
  /** Absolute path of the binary; a link is followed, or replaced where a command asks for it. */
  readonly installPath: string;
  /** Directory of the releases for a replaced symlink; by default that of the current release. */
  readonly releasesDir?: string | null;
  readonly dataDir?: string;
  /** `backup_dir`, which takes the place of the data directory for backups. */
  readonly backupHome?: string | undefined;
  readonly configRoots: readonly string[];
  /** Paths inside a release directory that an upgrade does not replace. */
  readonly keepFiles?: readonly string[] | undefined;
  /** Absolute paths outside the binary's own directory that a release may write. */
  readonly releaseFiles?: readonly string[] | undefined;
  /** Packages may have maintainer scripts and install system files. */
  readonly allowPackages?: boolean | undefined;
  /** Shared by the whole agent, so that `status()` reuses the hashes from the download. */
  readonly hashes: FileHashes;
}

/** How to run a release before it is installed. */
export interface Trial {
  readonly binary: string;
  /** The directory that holds all of its files; absent for a single binary. */
  readonly tree?: string;
  /** Its libraries are searched first, in these directories. */
  readonly libraryDirs: readonly string[];
  /** Searched last: installed libraries that stay, and that the binary would find next to itself. */
  readonly unchangedDirs?: readonly string[];
  /** The directory that it will replace, and its own. Set if the service's library path may lead into the former. */
  readonly roots: { readonly installed: string; readonly trial: string } | null;
}

/**
 * What differs between a single binary, a tree of files and a package once the release is on the host. A kind knows
 * nothing of services, so every kind works with every runtime. Each method is safe to repeat after a crash.
 */
export interface ReleaseKind {
  /** Checks the acquired files against the disk and the host, before the stop. */
  verify(handle: ArtifactHandle, signal: AbortSignal): Promise<Trial>;
  /** Adds what the release will replace to the attempt's backup, before the stop. */
  backUp(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void>;
  /** Reserves the disk space that `restore` needs, after `backUp` and before the stop. */
  reserve(reserve: ReserveBuilder, attempt: ReservedAttempt): Promise<void>;
  /** The service is stopped and held. The release is identified as installed only once it is complete. */
  install(handle: ArtifactHandle, backupDir: string, signal: AbortSignal): Promise<void>;
  /** Undoes `install`, however far it got, from the backup alone. */
  restore(backupDir: string, signal: AbortSignal): Promise<void>;
}
