import { RuntimeError, type WantedArtifact } from '../../contract/runtime-adapter.ts';
import { whyNotCosigned } from './cosign-bundle.ts';
import { whyFileNotMinisigned } from './minisign.ts';
import { readPublicKey, type SigningKey } from './public-key.ts';

/** The trusted keys for an artifact and, for messages, where they are configured. */
export interface SignatureDemand {
  readonly keys: readonly SigningKey[];
  readonly by: string;
}

/**
 * The keys, one of which must have signed; null if no signature is required. The agent's keys override the chain's, so
 * that write access to the chain files is not enough to make this host trust another publisher.
 * @throws RuntimeError `bad_public_key`, and `signature_missing` if the list of keys is empty
 */
export function signatureDemand(
  { signedBy }: WantedArtifact,
  pinned: readonly string[] | undefined,
): SignatureDemand | null {
  const keys = pinned ?? signedBy;
  if (keys === undefined) return null;
  const by = pinned === undefined ? "the chain's runtime.yaml" : "the agent's own configuration";
  if (keys.length === 0) {
    throw new RuntimeError(
      'signature_missing',
      `${by} requires a signature but lists no public key: add the publisher's key`,
    );
  }
  return { keys: keys.map(readPublicKey), by };
}

/** @throws RuntimeError `signature_missing` before anything is downloaded */
export function requireSigned(
  artifact: WantedArtifact,
  { by }: SignatureDemand,
): NonNullable<WantedArtifact['signature']> {
  if (artifact.signature !== undefined) return artifact.signature;
  throw new RuntimeError(
    'signature_missing',
    `${artifact.url} has no signature, and ${by} requires one: add the signature's URL to the manifest`,
  );
}

/**
 * Checks the downloaded file, before it gets a name under which it could be installed.
 * @throws RuntimeError `signature_invalid`
 */
export async function requireValidSignature(
  path: string,
  url: string,
  signature: { readonly format: 'minisign' | 'cosign_bundle'; readonly content: string },
  { keys, by }: SignatureDemand,
): Promise<void> {
  const check = signature.format === 'minisign' ? whyFileNotMinisigned : whyNotCosigned;
  const why = await check(path, signature.content, keys);
  if (why === null) return;
  throw new RuntimeError('signature_invalid', `${url} is refused, as ${by} requires a signature: ${why}`);
}
