import type { DownloadContents } from '@hoodcloud/domain/release/find/choose-member';
import type { PublishedRelease } from '@hoodcloud/domain/release/find/published-release';
import type { ImportDefectCode } from '@hoodcloud/domain/release/import/import-defects';
import type { ArtifactSignature, ReleaseLayout } from '@hoodcloud/domain/release/target-artifact';
import type { ReleaseSource } from '../files/release-source.ts';
import type { Keyring, Signers } from '../signature/keyring.ts';
import type { GithubReleases } from './github-releases.ts';
import type { ReleaseError } from './release-error.ts';
import type { DownloadProgress, ReleaseNetwork } from './release-http.ts';

/** Which files are a version of a client for these platforms, and what verifies them? */
export interface ReleaseQuestion {
  readonly source: ReleaseSource;
  readonly binary: string;
  /** As a person would type it. */
  readonly version: string;
  readonly platforms: readonly WantedPlatform[];
  /**
   * `offline` requests nothing. `look_up` reads checksum lists and finds signatures. `fill_gaps` looks up and downloads
   * only what a checksum, a signature check or an archive's member still needs. `download` checks every file.
   */
  readonly depth: 'offline' | 'look_up' | 'fill_gaps' | 'download';
  /** Whether `fill_gaps` also hashes a file that nothing verifies. */
  readonly hashUnverified?: boolean;
  /** The release, if it has been read already. */
  readonly published?: PublishedRelease | undefined;
  /** Who chose the URLs, if not the operator: an earlier answer, or strangers, whose URLs never get the token. */
  readonly urlsFrom?: 'answer' | 'strangers';
  /** Asks for an image, the source's by default: for platforms such as `image/amd64`, or if there are none for all. */
  readonly container?: { readonly image?: string | undefined } | undefined;
  /** Replaces the keys that the source pins; null to check no signature. */
  readonly signers?: Signers | null | undefined;
  readonly allowPrerelease?: boolean | undefined;
}

/** What is known about a download beforehand. Without a URL, it is found in the release. */
export interface WantedFile {
  readonly url?: string | undefined;
  readonly stated?: readonly StatedChecksum[];
  readonly signature?: ArtifactSignature | null | undefined;
  /** A hash that a person accepted. The file must have it, but it verifies nothing. */
  readonly accepted?: string | undefined;
}

export interface WantedPlatform extends WantedFile {
  readonly platform: string;
  /** A name or pattern that replaces the source's. */
  readonly asset?: string | undefined;
  readonly member?: string | null | undefined;
  /** Replaces the source's further files. */
  readonly files?: readonly (WantedFile & { readonly path: string })[];
}

/** A checksum, and who states it. */
export interface StatedChecksum {
  readonly checksum: string;
  readonly source: string;
}

export interface ResolvedRelease {
  /** A platform that has no file is left out, with a problem. */
  readonly artifacts: readonly ResolvedArtifact[];
  readonly layout: ReleaseLayout | undefined;
  readonly published: PublishedRelease | null;
  readonly problems: readonly ReleaseProblem[];
}

export interface ResolvedFile {
  readonly name: string;
  readonly url: string;
  /** What all of `stated` agree on, or a valid signature proves; null if nothing verifies the file. */
  readonly checksum: string | null;
  readonly stated: readonly StatedChecksum[];
  readonly signature?: ArtifactSignature | undefined;
  /** The `by` of the keys that the signature was verified with. */
  readonly signedBy?: string | undefined;
  /** What the download showed, if there was one and it has the expected checksum. */
  readonly hash?: string | undefined;
  readonly contents?: DownloadContents | undefined;
}

export interface ResolvedArtifact extends ResolvedFile {
  readonly platform: string;
  /** Undefined for a file that is not an archive; null if only the archive can tell, and it has not been read. */
  readonly member?: string | null | undefined;
  readonly needsDirectory?: boolean;
  readonly published?: PublishedRelease | null;
  readonly files: readonly (ResolvedFile & { readonly path: string })[];
}

export interface ReleaseProblem {
  readonly code: ImportDefectCode;
  readonly platform: string;
  readonly message: string;
  /** The values in the message, for callers that word it differently. */
  readonly params?: Readonly<Record<string, string>>;
  readonly cause?: ReleaseError;
}

/** How releases are reached. The optional functions let a person follow the work and answer questions. */
export interface ReleaseAccess {
  readonly network: ReleaseNetwork;
  readonly github: GithubReleases;
  /** The agent's own checks. They are loaded on demand, because they would slow every start. */
  hostChecks(): Promise<{
    readContents(download: { path: string; url: string; signal: AbortSignal }): Promise<DownloadContents>;
    openKeyring(signers: Signers, fetched: ReadonlyMap<string, Buffer | null>): Keyring;
  }>;
  /** See `mirrored`. */
  readonly mirror?: string | undefined;
  readonly downloadLimit?: { readonly bytes: number; readonly ms: number };
  isPlainRegistry(host: string): boolean;
  onDownload?(file: ResolvedFile): DownloadProgress;
  /** @param unpinnedKey the key that has signed it, if only its server vouches for that key */
  onChecked?(file: ResolvedFile, unpinnedKey: string | undefined): Promise<void>;
  /** May throw, to end the work at the first problem. */
  onProblem?(problem: Omit<ReleaseProblem, 'platform'>): void;
  chooseMember?(name: string, candidates: readonly string[]): Promise<string>;
}
