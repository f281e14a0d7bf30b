import { createHash } from 'node:crypto';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { type MinisignKey, minisignSigner, whyNotMinisigned } from '@hoodcloud/contracts/signature/minisign';
import { chainPathOf, isDefinition } from '@hoodcloud/domain/chain-config/chain-paths';
import type { ChainFile, FilesByPath } from '@hoodcloud/domain/chain-config/next-snapshot';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { assertSafeName, ConfigFileNotFoundError } from './config-dir.ts';
import { type ConfigDirProvider, type ConfigFiles, configFilesOf } from './config-files.ts';
import { trustingProfile } from './draft-proof.ts';
import type { InspectedManifest, ManifestReader, StoredManifest } from './manifest-reader.ts';
import { manifestOf, upgradeIdOf } from './parse-file.ts';

/** Signatures are required, and no trusted key has signed this manifest. */
export class ManifestSignatureError extends DomainError {
  constructor(file: string, why: string) {
    super(
      'manifest_signature',
      `${isDefinition(file) ? `trust.drafts in ${file}` : file} is rejected because HOODCLOUD_MANIFEST_KEYS requires a signature: ${why}. Sign it with minisign -Sm and publish both files.`,
      { file },
    );
  }
}

/**
 * Reads upgrade manifests from `{ConfigDir}/upgrades/{chain_profile_id}/{upgrade_id}.yaml`. If keys are configured, a
 * manifest needs a `.yaml.minisig` file signed by one of them, so write access to the directory is not enough to add
 * one.
 */
export class FileReader implements ManifestReader {
  readonly #files: ConfigFiles;

  readonly #keys: readonly MinisignKey[];

  constructor(files: ConfigFiles | ConfigDirProvider, keys: readonly MinisignKey[] = []) {
    this.#files = configFilesOf(files);
    this.#keys = keys;
  }

  async get(chainProfileId: string, upgradeId: string): Promise<StoredManifest> {
    const path = manifestPath(chainProfileId, upgradeId);
    const files = await this.#files.inForce(chainProfileId);
    const file = files.get(path);
    if (!file) throw new ConfigFileNotFoundError(path, `write the manifest there or name another upgrade_id`);
    return this.#usable(files, file);
  }

  async list(chainProfileId: string): Promise<StoredManifest[]> {
    const found = await this.#each(chainProfileId, (files, file) =>
      this.#usable(files, file).catch((error: unknown) => {
        if (error instanceof FileFormatError || error instanceof DomainError) return null;
        throw error;
      }),
    );
    return found.filter((stored) => stored !== null);
  }

  inspect(chainProfileId: string): Promise<InspectedManifest[]> {
    return this.#each(chainProfileId, (files, file) => this.#inspectOne(files, file));
  }

  async contentHash(chainProfileId: string, upgradeId: string): Promise<string | null> {
    return this.#files.lastHash(chainProfileId, manifestPath(chainProfileId, upgradeId));
  }

  async #usable(files: FilesByPath, file: ChainFile): Promise<StoredManifest> {
    const signedBy = await this.#requireVouched(files, file);
    const { hash: contentHash, path, origin } = file;
    const isTrustedDraft = trustingProfile(files, file) !== null;
    return { manifest: manifestOf(file), contentHash, file: path, origin, signedBy, isTrustedDraft };
  }

  /** A trusted draft rests on the signature of the profile that trusts it, so that editing a profile is not enough. */
  #requireVouched(files: FilesByPath, file: ChainFile): Promise<string | null> {
    const profile = files.has(`${file.path}.minisig`) ? null : trustingProfile(files, file);
    return this.#requireSigned(files, profile ?? file);
  }

  /**
   * @returns the ID of the signing key, or null when no keys are configured
   * @throws ManifestSignatureError when keys are configured and none of them signed these bytes
   */
  async #requireSigned(files: FilesByPath, { path, content }: ChainFile): Promise<string | null> {
    if (this.#keys.length === 0) return null;
    const signature = files.get(`${path}.minisig`);
    if (!signature) throw new ManifestSignatureError(path, `${path}.minisig does not exist`);
    const text = decodeText(signature.content);
    const why = await whyNotMinisigned(() => createHash('blake2b512').update(content).digest(), text, this.#keys);
    if (why !== null) throw new ManifestSignatureError(path, why);
    return minisignSigner(text);
  }

  /** Visits the chain's manifests in the order of their names. */
  async #each<Result>(
    chainProfileId: string,
    visit: (files: FilesByPath, file: ChainFile) => Promise<Result>,
  ): Promise<Result[]> {
    assertSafeName('chain_profile_id', chainProfileId);
    const files = await this.#files.inForce(chainProfileId);
    const manifests = [...files.values()].filter(({ path }) => chainPathOf(path)?.kind === 'manifest');
    return Promise.all(manifests.sort((a, b) => (a.path < b.path ? -1 : 1)).map((file) => visit(files, file)));
  }

  async #inspectOne(files: FilesByPath, file: ChainFile): Promise<InspectedManifest> {
    const unsigned = await problemsOf(() => this.#requireVouched(files, file));
    const parsed: { manifest?: UpgradeManifest } = {};
    const unreadable = await problemsOf(async () => {
      parsed.manifest = manifestOf(file);
    });
    return {
      upgradeId: upgradeIdOf(file.path),
      file: file.path,
      origin: file.origin,
      contentHash: file.hash,
      signature: this.#keys.length === 0 ? 'not_required' : unsigned.length === 0 ? 'verified' : 'refused',
      manifest: parsed.manifest ?? null,
      problems: [...unsigned, ...unreadable],
    };
  }
}

/** The error messages for the file that `look` reads. Empty when it is valid. */
export async function problemsOf(look: () => Promise<unknown>): Promise<readonly string[]> {
  try {
    await look();
    return [];
  } catch (error) {
    if (error instanceof FileFormatError) return error.problems;
    if (error instanceof DomainError) return [error.message];
    throw error;
  }
}

function manifestPath(chainProfileId: string, upgradeId: string): string {
  assertSafeName('chain_profile_id', chainProfileId);
  assertSafeName('upgrade_id', upgradeId);
  return `upgrades/${chainProfileId}/${upgradeId}.yaml`;
}
