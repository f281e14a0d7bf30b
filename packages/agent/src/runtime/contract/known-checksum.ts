import type { WantedArtifact } from './runtime-adapter.ts';

/** The checksum that the host reports once the artifact is installed; null if only the download can tell. */
export function knownChecksum({ checksum, member, files, installedChecksum }: WantedArtifact): string | null {
  return installedChecksum ?? (member === null && files === undefined ? checksum : null);
}
