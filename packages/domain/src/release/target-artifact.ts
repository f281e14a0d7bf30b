import { type ArtifactTaker, keyFor } from './artifact-kind.ts';

/** What a node downloads: a URL, its checksum, and the archive member to install. */
export interface TargetArtifact {
  readonly url: string;
  /** `sha256:<hex>` of the downloaded file, or the image's digest. */
  readonly checksum: string;
  /** Member of an archive; null: the file itself. */
  readonly member: string | null;
  readonly signature: ArtifactSignature | null;
  /** Absent: the host decides from the download. */
  readonly layout?: ReleaseLayout;
  /** Further files that are replaced together with the binary. */
  readonly files?: readonly ReleaseFile[];
}

/** What a download installs: the binary and the listed files, a whole directory, or a Debian package. */
export const RELEASE_LAYOUTS = ['file', 'directory', 'package'] as const;
export type ReleaseLayout = (typeof RELEASE_LAYOUTS)[number];

export const MAX_RELEASE_FILES = 64;

/** A file of a release other than its binary, as a manifest has it. */
export interface ReleaseFile {
  readonly path: string;
  /** Absent, like `checksum`, for a member of the binary's own archive. */
  readonly url?: string | undefined;
  readonly checksum?: string | undefined;
  readonly member?: string | undefined;
  readonly signature?: ArtifactSignature | undefined;
}

/** A detached signature of the downloaded file. */
export interface ArtifactSignature {
  readonly format: 'minisign' | 'cosign_bundle' | 'openpgp';
  readonly url: string;
  /** The checksum list that the signature covers instead of the download. */
  readonly checksums_url?: string | undefined;
}

/** One artifact for every node, or one for each platform (`linux/amd64`). */
export type TargetArtifacts =
  | { readonly kind: 'one'; readonly artifact: TargetArtifact }
  | { readonly kind: 'by_platform'; readonly artifacts: Readonly<Record<string, TargetArtifact>> };

/** The artifact for a node; null when there is none for its platform, or the platform is not known. */
export function artifactFor(targets: TargetArtifacts, node: ArtifactTaker): TargetArtifact | null {
  if (targets.kind === 'one') return targets.artifact;
  const key = keyFor(Object.keys(targets.artifacts), node);
  return key === undefined ? null : (targets.artifacts[key] ?? null);
}

/**
 * Distinguishes releases that have the same download and member, such as two that differ only in a library. URLs and
 * the order of the files do not count. Null for a single binary.
 */
export function contentsOf({ layout = 'file', files = [] }: TargetArtifact): string | null {
  if (layout === 'file' && files.length === 0) return null;
  const listed = files.map(({ path, checksum = '', member = '' }) => JSON.stringify([path, checksum, member]));
  return [layout, ...listed.sort()].join('\n');
}

/** What a component was last installed from. */
export interface InstalledFrom {
  /** The checksum of the download. */
  readonly checksum: string | null;
  readonly member: string | null;
  /** See `contentsOf`. */
  readonly contents: string | null;
  /** What the host reported once it was installed. */
  readonly installedChecksum: string | null;
}

/**
 * The checksum that a host reports when it has the artifact. Only a plain download has its own. Any other is computed
 * on the host, so it is null unless the node's last install was from the same artifact.
 */
export function installedChecksumOf(artifact: TargetArtifact, last: InstalledFrom | undefined): string | null {
  if (isPlainDownload(artifact)) return artifact.checksum;
  const same =
    last?.checksum === artifact.checksum && last.member === artifact.member && last.contents === contentsOf(artifact);
  return same ? last.installedChecksum : null;
}

/** Whether what is installed is exactly what is downloaded. */
export function isPlainDownload({ member, files }: Pick<TargetArtifact, 'member' | 'files'>): boolean {
  return member === null && files === undefined;
}
