import type { ArtifactSignature } from '@hoodcloud/domain/release/target-artifact';

/** Who must have signed a release. `by` says where that is configured. */
export interface Signers {
  readonly by: string;
  readonly threshold?: number;
  /** Public keys, the absolute paths of key files, and OpenPGP keys to fetch. */
  readonly texts?: readonly string[];
  readonly files?: readonly string[];
  readonly fingerprints?: readonly string[];
}

export interface Keyring {
  readonly by: string;
  readonly formats: readonly ArtifactSignature['format'][];
  /** The fingerprints of fetched keys that nothing pins. */
  readonly unpinned: string | undefined;
  /** @throws an error with the code `signature_invalid`, or another if it could not check */
  verify(
    download: { readonly path: string; readonly url: string; readonly checksum: string },
    signature: ArtifactSignature,
    read: (url: string) => Promise<Buffer>,
    signal: AbortSignal,
  ): Promise<void>;
}
