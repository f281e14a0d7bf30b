import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import type { ChainFile } from '@hoodcloud/domain/chain-config/next-snapshot';

export { contentHashOf } from './source/source-reader.ts';

/** A manifest as it is stored now. */
export interface StoredManifest {
  readonly manifest: UpgradeManifest;
  /** `sha256:<hex>` of the raw bytes, to detect a manifest that changed after its rollout was created. */
  readonly contentHash: string;
  /** Path relative to the config directory, for messages. */
  readonly file: string;
  readonly origin: ChainFile['origin'];
  /** The ID of the minisign key that signed it, or a trusted draft's profile. Null when no signature is required. */
  readonly signedBy: string | null;
  /** It was adopted from a draft of a kind that `trust.drafts` accepts. */
  readonly isTrustedDraft?: boolean;
}

/** A manifest file for display, whether valid or not. */
export interface InspectedManifest {
  readonly upgradeId: string;
  readonly file: string;
  readonly origin: ChainFile['origin'];
  readonly contentHash: string;
  /** Whether a signature is required and, if so, whether it is valid. */
  readonly signature: 'not_required' | 'verified' | 'refused';
  /** Null when it can't be read. */
  readonly manifest: UpgradeManifest | null;
  /** Why no rollout can use it. */
  readonly problems: readonly string[];
}

/** The specification's `manifest.Reader`. */
export interface ManifestReader {
  /**
   * @throws ConfigFileNotFoundError, FileFormatError with every problem as `file:line:column: what`, ManifestSignatureError
   */
  get(chainProfileId: string, upgradeId: string): Promise<StoredManifest>;
  /** Every valid manifest of a chain. Invalid ones are skipped; `hoodctl manifest lint` reports their errors. */
  list(chainProfileId: string): Promise<StoredManifest[]>;
  /** Every manifest file of a chain, also those that can't be used, with the reasons. */
  inspect(chainProfileId: string): Promise<InspectedManifest[]>;
  /** Hash of the raw bytes as they are now; null when the manifest is gone. */
  contentHash(chainProfileId: string, upgradeId: string): Promise<string | null>;
}
