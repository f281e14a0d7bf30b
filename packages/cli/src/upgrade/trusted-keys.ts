import { resolve } from 'node:path';
import { fingerprintOf } from '@hoodcloud/agent/runtime/artifacts/signature/openpgp';
import { readHostKey } from '@hoodcloud/agent/runtime/artifacts/signature/public-key';
import { type SignatureDemand, signatureDemand } from '@hoodcloud/agent/runtime/artifacts/signature/require-signature';
import type { ReleaseSource } from '@hoodcloud/contracts/files/release-source';
import type { ReleaseSettingsView } from '@hoodcloud/contracts/http/stored-manifests';
import type { DownloadFinder } from '@hoodcloud/contracts/releases/find-download';
import { ReleaseError } from '@hoodcloud/contracts/releases/release-error';
import { mirrored } from '@hoodcloud/contracts/releases/release-location';
import { isOpenPgpText, readOpenPgpKeys } from '@hoodcloud/domain/release/openpgp/openpgp-packets';
import { CliError, UsageError } from '../core/cli-error.ts';

const KEY_SERVER = 'https://keyserver.ubuntu.com/pks/lookup?op=get&search=0x';

export interface KeySources {
  readonly chain: ReleaseSettingsView['signatures'];
  readonly files: readonly string[];
  readonly preset: ReleaseSource['signature'];
  readonly mirror: string | undefined;
}

/** Who must have signed: the chain's keys, those of `--key`, or those that the preset pins. Null if none is known. */
export async function trustedKeys(finder: DownloadFinder, sources: KeySources): Promise<SignatureDemand | null> {
  const { chain, files, preset, mirror } = sources;
  if (chain !== null) {
    if (files.length > 0) throw new UsageError("--key cannot replace the keys in the chain's runtime.yaml.");
    return signatureDemand({ signedBy: chain.public_keys, signatureThreshold: chain.threshold }, {});
  }
  if (files.length > 0) return { keys: files.map((file) => readHostKey(resolve(file))), threshold: 1, by: '--key' };
  const pinned = preset?.fingerprints ?? [];
  if (pinned.length === 0) return null;
  const urls = preset?.key_url === undefined ? pinned.map((one) => `${KEY_SERVER}${one}`) : [preset.key_url];
  const next = "pass the publisher's key with --key FILE, or add --skip-signature";
  const keys = [];
  for (const url of urls) {
    const content = await finder.read(mirrored(url, mirror)).catch((error: unknown) => {
      throw error instanceof ReleaseError ? new CliError(error.message, { next, cause: error }) : error;
    });
    const text = content?.toString('utf8') ?? '';
    const read = readOpenPgpKeys(isOpenPgpText(text) ? text : (content ?? new Uint8Array()));
    // Whoever serves the key is not trusted. The fingerprint is.
    if ('keys' in read) keys.push(...read.keys.filter((key) => pinned.includes(fingerprintOf(key))));
  }
  if (keys.length > 0) return { keys: [{ kind: 'openpgp', keys }], threshold: 1, by: 'the preset' };
  const asked = urls.map((url) => mirrored(url, mirror)).join(', ');
  throw new CliError(`The signing key ${pinned.join(' or ')} was not found at ${asked}.`, { next });
}
