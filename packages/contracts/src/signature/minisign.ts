import { createPublicKey, type KeyObject, verify } from 'node:crypto';

/** A trusted minisign public key. */
export interface MinisignKey {
  /** As minisign prints it. */
  readonly id: string;
  readonly key: KeyObject;
}

const KEY_BYTES = 42;
const SIGNATURE_BYTES = 74;

/** Reads a key in base64, or a whole `.pub` file; null if the text is not a key. */
export function minisignKey(text: string): MinisignKey | null {
  const bytes = Buffer.from(text.trim().split('\n').at(-1) ?? '', 'base64');
  if (bytes.length !== KEY_BYTES || bytes.toString('latin1', 0, 2) !== 'Ed') return null;
  const x = bytes.subarray(10).toString('base64url');
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
  return { id: keyId(bytes.subarray(2, 10)), key };
}

function keyId(bytes: Buffer): string {
  return Buffer.from(bytes).reverse().toString('hex').toUpperCase();
}

/** The key ID that a `.minisig` claims, as minisign prints it. Only `whyNotMinisigned` verifies the claim. */
export function minisignSigner(signatureText: string): string {
  const [, encoded = ''] = signatureText.split(/\r?\n/);
  return keyId(Buffer.from(encoded, 'base64').subarray(2, 10));
}

/**
 * Checks a `.minisig`: the signature over a file's BLAKE2b-512 and the one over signature and trusted comment
 * (https://jedisct1.github.io/minisign, "Signature format").
 * @param digest BLAKE2b-512 of the signed file; called only if the signature's format and key are valid
 * @returns why the signature is rejected; null if it is valid
 */
export async function whyNotMinisigned(
  digest: () => Promise<Buffer> | Buffer,
  signatureText: string,
  keys: readonly MinisignKey[],
): Promise<string | null> {
  const [, encoded = '', trusted = '', encodedGlobal = ''] = signatureText.split(/\r?\n/);
  const bytes = Buffer.from(encoded, 'base64');
  const comment = /^trusted comment: (.*)$/.exec(trusted)?.[1];
  if (bytes.length !== SIGNATURE_BYTES || comment === undefined) return 'its signature is not a minisign signature';
  const algorithm = bytes.toString('latin1', 0, 2);
  // The legacy format signs the file itself instead of its hash, so verifying it needs the whole file in memory.
  if (algorithm !== 'ED') return 'its signature has the legacy format: sign it with minisign 0.10 or newer, without -l';
  const id = minisignSigner(signatureText);
  const key = keys.find((one) => one.id === id);
  if (key === undefined) return `it was signed by minisign key ${id}, which is not a trusted key`;
  const signature = bytes.subarray(10);
  if (!verify(null, await digest(), key.key, signature)) return `minisign key ${id} signed another file`;
  const isSigned = (text: string) =>
    verify(null, Buffer.concat([signature, Buffer.from(text)]), key.key, Buffer.from(encodedGlobal, 'base64'));
  // Copying from a terminal adds spaces at the ends of lines.
  if (isSigned(comment) || isSigned(comment.trimEnd())) return null;
  return 'the trusted comment of its signature was changed';
}
