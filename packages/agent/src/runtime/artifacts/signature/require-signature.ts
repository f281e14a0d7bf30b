import { createHash, createVerify } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { whyNotMinisigned } from '@hoodcloud/contracts/signature/minisign';
import { whyNotListed } from '@hoodcloud/domain/release/import/checksum-list';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { splitClearSigned } from '@hoodcloud/domain/release/openpgp/clear-signed';
import { feedFile } from '../../../host/file-hash.ts';
import { parseJson } from '../../../host/record-file.ts';
import { RuntimeError, type SignatureSource } from '../../contract/runtime-adapter.ts';
import { withScratchDirectory } from './gpgv.ts';
import { openPgpKeys, whyNotOpenPgpSigned } from './openpgp.ts';
import { readHostKey, readPublicKey, type SigningKey } from './public-key.ts';

/** The two forms of `cosign sign-blob --key … --bundle`: the older one, and the Sigstore bundle of today. */
interface CosignBundle {
  readonly base64Signature?: unknown;
  readonly messageSignature?: { readonly signature?: unknown };
}

export interface Signature {
  readonly format: SignatureSource['format'];
  readonly content: Buffer;
}

/** Keys as the chain or the host configures them. Without `signedBy`, it requires no signature. */
export interface TrustedKeys {
  readonly signedBy?: readonly string[] | undefined;
  readonly signatureThreshold?: number | undefined;
}

/** The trusted keys for an artifact, how many must have signed and, for messages, where they are configured. */
export interface SignatureDemand {
  readonly keys: readonly SigningKey[];
  readonly threshold: number;
  readonly by: string;
}

/**
 * Who must have signed; null if no signature is required. The host's keys override the chain's, so that write access
 * to the chain files is not enough to make this host trust another publisher.
 * @throws RuntimeError `bad_public_key`, and `signature_missing` if there are too few keys
 */
export function signatureDemand(chain: TrustedKeys, host: TrustedKeys): SignatureDemand | null {
  const isPinned = host.signedBy !== undefined;
  const { signedBy, signatureThreshold } = isPinned ? host : chain;
  if (signedBy === undefined) return null;
  const by = isPinned ? "the agent's own configuration" : "the chain's runtime.yaml";
  if (signedBy.length === 0)
    throw missing(`${by} requires a signature but lists no public key: add the publisher's key`);
  const keys = signedBy.map(isPinned ? readHostKey : readPublicKey);
  const threshold = signatureThreshold || 1;
  const available = openPgpKeys(keys).length;
  if (threshold > 1 && available < threshold) {
    throw missing(`${by} requires ${threshold} signatures but lists ${available} OpenPGP keys: add the other keys`);
  }
  return { keys, threshold, by };
}

/** @throws RuntimeError `signature_missing` | `signature_invalid` if no signature of this download could be enough */
export function requireSigned(
  { url, signature }: { readonly url: string; readonly signature?: SignatureSource | undefined },
  demand: SignatureDemand,
): SignatureSource {
  if (signature === undefined) {
    throw missing(
      `${maskUrls(url)} has no signature, and ${demand.by} requires one: add the signature's URL to the manifest`,
    );
  }
  const { format } = signature;
  if (format !== 'openpgp' && demand.threshold > 1) {
    throw invalidSignature(url, demand, `${demand.threshold} keys must sign, and a ${format} file has one signature`);
  }
  const kind = format === 'cosign_bundle' ? 'cosign' : format;
  if (demand.keys.some((key) => key.kind === kind)) return signature;
  throw invalidSignature(url, demand, `its signature has the format ${format}, and no trusted key is of that kind`);
}

/**
 * Checks the signature of a file: the download, before it gets a name under which it could be installed, or its
 * checksum list.
 * @throws RuntimeError `signature_invalid` | `signature_unsupported`
 */
export async function requireValidSignature(
  { path, url }: { readonly path: string; readonly url: string },
  { format, content }: Signature,
  demand: SignatureDemand,
  signal: AbortSignal,
): Promise<void> {
  const checks = {
    minisign: () => whyFileNotMinisigned(path, decodeText(content), demand.keys),
    cosign_bundle: () => whyNotCosigned(path, decodeText(content), demand.keys),
    openpgp: () => whyNotOpenPgpSigned(path, content, demand, signal),
  };
  const why = await checks[format]();
  if (why !== null) throw invalidSignature(url, demand, why);
}

export function invalidSignature(url: string, { by }: SignatureDemand, why: string): RuntimeError {
  return new RuntimeError('signature_invalid', `${maskUrls(url)} is refused, as ${by} requires a signature: ${why}`);
}

function missing(message: string): RuntimeError {
  return new RuntimeError('signature_missing', message);
}

/**
 * Checks a `.minisig` against a file of any size.
 * @returns the reason that the signature is invalid; null if it is valid
 */
async function whyFileNotMinisigned(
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

/**
 * Verifies a cosign bundle with the public key alone. It uses no transparency log or certificate, so a host needs to
 * reach only its release server.
 * @returns the reason that the signature is invalid; null if it is valid
 */
async function whyNotCosigned(path: string, bundleText: string, keys: readonly SigningKey[]): Promise<string | null> {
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
