import { createVerify } from 'node:crypto';
import { feedFile } from '../../../host/file-hash.ts';
import { parseJson } from '../../../host/record-file.ts';
import type { SigningKey } from './public-key.ts';

/** The two forms of `cosign sign-blob --key … --bundle`: the older one, and the Sigstore bundle of today. */
interface CosignBundle {
  readonly base64Signature?: unknown;
  readonly messageSignature?: { readonly signature?: unknown };
}

/**
 * Verifies a cosign bundle with the public key alone. It uses no transparency log or certificate, so a host needs to
 * reach only its release server.
 * @returns the reason that the signature is invalid; null if it is valid
 */
export async function whyNotCosigned(
  path: string,
  bundleText: string,
  keys: readonly SigningKey[],
): Promise<string | null> {
  const signature = signatureOf(bundleText);
  if (signature === null) return 'its signature is not a cosign bundle signed with a key';
  for (const trusted of keys) {
    if (trusted.kind !== 'cosign') continue;
    const verifier = createVerify('SHA256');
    await feedFile(path, verifier);
    if (verifier.verify(trusted.key, signature)) return null;
  }
  return 'its cosign bundle was not signed by a trusted key, or belongs to another file';
}

function signatureOf(bundleText: string): Buffer | null {
  const bundle = parseJson<CosignBundle>(bundleText);
  const encoded = bundle?.messageSignature?.signature ?? bundle?.base64Signature;
  return typeof encoded === 'string' && encoded !== '' ? Buffer.from(encoded, 'base64') : null;
}
