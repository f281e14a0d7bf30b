import { createHash } from 'node:crypto';
import { whyNotMinisigned } from '@hoodcloud/contracts/signature/minisign';
import { feedFile } from '../../../host/file-hash.ts';
import type { SigningKey } from './public-key.ts';

/**
 * Checks a `.minisig` against a file of any size.
 * @returns the reason that the signature is invalid; null if it is valid
 */
export async function whyFileNotMinisigned(
  path: string,
  signatureText: string,
  keys: readonly SigningKey[],
): Promise<string | null> {
  const minisign = keys.filter((key) => key.kind === 'minisign');
  return whyNotMinisigned(() => blake2b(path), signatureText, minisign);
}

async function blake2b(path: string): Promise<Buffer> {
  const hash = createHash('blake2b512');
  await feedFile(path, hash);
  return hash.digest();
}
