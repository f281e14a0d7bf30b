import { isUploadUrl } from './stored-file.ts';

/** The kind of artifact that a node takes. Rules depend on this, never on the runtime. */
export type ArtifactKind = 'file' | 'image';

/**
 * The kind that an address shows: a file is downloaded, and an image is pinned by its digest.
 * @param otherwise for an address that is neither, which no rollout accepts
 */
export function artifactKindOf(address: string, otherwise: ArtifactKind = 'file'): ArtifactKind {
  if (/^https?:\/\//i.test(address) || isUploadUrl(address)) return 'file';
  return address.includes('@sha256:') ? 'image' : otherwise;
}

/** A node, as far as it decides which artifact of a release it gets. */
export interface ArtifactTaker {
  readonly platform: string | null;
  /** Absent or null: a file. */
  readonly artifactKind?: ArtifactKind | null | undefined;
}

/** Beside the file for `linux/amd64`, a release lists the image for containers on such hosts as `image/amd64`. */
export function platformKey(platform: string, kind: ArtifactTaker['artifactKind']): string {
  return kind === 'image' ? platform.replace(/^linux\//, 'image/') : platform;
}

export function isImageKey(key: string): boolean {
  return key.startsWith('image/');
}

/** The reverse of `platformKey`. */
export function hostPlatform(key: string): string {
  return key.replace(/^image\//, 'linux/');
}

/** Which of a release's keys applies to a node. Its artifact may still be of the other kind. */
export function keyFor(keys: readonly string[], { platform, artifactKind }: ArtifactTaker): string | undefined {
  if (platform === null) return undefined;
  return [platformKey(platform, artifactKind), platform].find((key) => keys.includes(key));
}

/** The keys that a release needs for these nodes, files first. Images alone have plain keys, as they always had. */
export function keysNeededBy(nodes: readonly ArtifactTaker[]): string[] {
  const hasFiles = nodes.some(({ artifactKind }) => artifactKind !== 'image');
  const keys = nodes.flatMap(({ platform, artifactKind }) =>
    platform ? platformKey(platform, hasFiles ? artifactKind : null) : [],
  );
  return [...new Set(keys)].sort().sort((a, b) => Number(isImageKey(a)) - Number(isImageKey(b)));
}
