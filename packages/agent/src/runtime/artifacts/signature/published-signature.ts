import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { whyNotListed } from '@hoodcloud/domain/release/import/checksum-list';
import { splitClearSigned } from '@hoodcloud/domain/release/openpgp/clear-signed';
import type { SignatureSource } from '../../contract/runtime-adapter.ts';
import { withScratchDirectory } from './gpgv.ts';
import { invalidSignature, requireValidSignature, type Signature, type SignatureDemand } from './require-signature.ts';

interface ChecksumList {
  readonly url: string;
  readonly content: Buffer;
}

export interface PublishedSignature {
  readonly signature: Signature;
  /** The list that it covers; null if it covers the download. */
  readonly list: ChecksumList | null;
}

/** Reads a signature, and the checksum list that it covers or contains. */
export async function readPublishedSignature(
  { format, url, checksumsUrl }: SignatureSource,
  read: (url: string) => Promise<Buffer>,
): Promise<PublishedSignature> {
  const content = await read(url);
  // latin1 maps each byte to one character, so the text keeps its bytes whatever its encoding.
  const clear = format === 'openpgp' ? splitClearSigned(content.toString('latin1')) : null;
  if (clear !== null) {
    const signature = { format, content: Buffer.from(clear.signatures, 'latin1') };
    return { signature, list: { url, content: Buffer.from(clear.text, 'latin1') } };
  }
  const list = checksumsUrl === undefined ? null : { url: checksumsUrl, content: await read(checksumsUrl) };
  return { signature: { format, content }, list };
}

/**
 * Checks a list's signature, and that it has the download's checksum. Checksums are read from exactly the bytes that
 * were verified.
 * @throws RuntimeError `signature_invalid` | `signature_unsupported`
 */
export async function requireListed(
  download: { readonly url: string; readonly checksum: string },
  { url, content }: ChecksumList,
  signature: Signature,
  demand: SignatureDemand,
  signal: AbortSignal,
): Promise<void> {
  await withScratchDirectory(async (scratch) => {
    const path = join(scratch, 'checksums');
    await writeFile(path, content);
    await requireValidSignature({ path, url }, signature, demand, signal);
  });
  const why = whyNotListed(download, { url, text: decodeText(content) });
  if (why !== null) throw invalidSignature(download.url, demand, why);
}
