import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText } from '@hoodcloud/contracts/common/decode-text';
import { whyNotListed } from '@hoodcloud/domain/release/import/listed-download';
import { splitClearSigned } from '@hoodcloud/domain/release/openpgp/clear-signed';
import { type Download, downloadArtifact } from './download/artifact-download.ts';
import { type DownloadPolicy, findCredential } from './download/download-policy.ts';
import { parseUrl, requireAllowedScheme, requireProxySetting } from './download/download-request.ts';
import { downloadSmallFile } from './download/small-download.ts';
import { requireGpgv } from './signature/gpgv.ts';
import {
  invalidSignature,
  requireSigned,
  requireValidSignature,
  type Signature,
  type SignatureDemand,
  type SignatureSource,
  signatureDemand,
  type TrustedKeys,
} from './signature/require-signature.ts';
import { withScratchDirectory } from './signature/scratch-directory.ts';

/** One download of a release, and the rules that apply to it. */
export interface DownloadSource {
  readonly download: {
    readonly url: string;
    /** `sha256:<hex>` of the downloaded bytes. */
    readonly checksum: string;
    readonly signature?: SignatureSource | undefined;
  };
  readonly chain: TrustedKeys;
  readonly policy: DownloadPolicy;
  readonly signal: AbortSignal;
}

type VerifiedDownload = DownloadSource & Pick<Download, 'target' | 'attributes' | 'onProgress' | 'requireSpace'>;

interface RequiredSignature {
  readonly source: SignatureSource;
  readonly demand: SignatureDemand;
}

/**
 * Refuses what can be refused without the network: a URL that is not allowed, an unreadable credential or key, a
 * missing signature, or a host without gpgv. Writes nothing.
 * @returns the signature that must be checked; null if none is required
 * @throws RuntimeError
 */
export async function requireVerifiable({
  download,
  chain,
  policy,
  signal,
}: DownloadSource): Promise<RequiredSignature | null> {
  const demand = signatureDemand(chain, policy);
  const required = demand === null ? null : { source: requireSigned(download, demand), demand };
  for (const text of [download.url, required?.source.url, required?.source.checksumsUrl]) {
    if (text === undefined) continue;
    const url = parseUrl(text);
    requireAllowedScheme(url, policy.allowHttpHosts);
    requireProxySetting(url);
    await findCredential(url, policy.credentials);
  }
  if (required?.source.format === 'openpgp') await requireGpgv(signal);
  return required;
}

/**
 * Downloads a file, which gets the name `target` only once its checksum and any required signature are verified. A
 * failure leaves nothing behind.
 * @throws RuntimeError `checksum_mismatch`, `signature_missing`, `signature_invalid`, and those of the download
 */
export async function downloadVerified(wanted: VerifiedDownload): Promise<void> {
  const { download, policy, signal, target, attributes, onProgress, requireSpace } = wanted;
  const { url, checksum } = download;
  const transfer = { ...policy, url, checksum, signal, target, attributes, onProgress, requireSpace };
  const required = await requireVerifiable(wanted);
  if (required === null) return downloadArtifact(transfer);
  // Fetched first, so that a missing signature or a wrong list fails before the large download.
  const { signature, list } = await fetchSignature(required.source, wanted);
  if (list !== null) {
    await requireListed(wanted, list, signature, required.demand);
    return downloadArtifact(transfer);
  }
  const verify = (path: string) => requireValidSignature({ path, url }, signature, required.demand, signal);
  return downloadArtifact({ ...transfer, verify });
}

interface ChecksumList {
  readonly url: string;
  readonly content: Buffer;
}

async function fetchSignature(
  { format, url, checksumsUrl }: SignatureSource,
  { policy, signal }: DownloadSource,
): Promise<{ signature: Signature; list: ChecksumList | null }> {
  const content = await downloadSmallFile({ ...policy, url, signal });
  // latin1 maps each byte to one character, so the text keeps its bytes whatever its encoding.
  const clear = format === 'openpgp' ? splitClearSigned(content.toString('latin1')) : null;
  if (clear !== null) {
    const signature = { format, content: Buffer.from(clear.signatures, 'latin1') };
    return { signature, list: { url, content: Buffer.from(clear.text, 'latin1') } };
  }
  if (checksumsUrl === undefined) return { signature: { format, content }, list: null };
  const list = { url: checksumsUrl, content: await downloadSmallFile({ ...policy, url: checksumsUrl, signal }) };
  return { signature: { format, content }, list };
}

/** Checksums are read from exactly the bytes that were verified. */
async function requireListed(
  { download, signal }: DownloadSource,
  { url, content }: ChecksumList,
  signature: Signature,
  demand: SignatureDemand,
): Promise<void> {
  await withScratchDirectory(async (scratch) => {
    const path = join(scratch, 'checksums');
    await writeFile(path, content);
    await requireValidSignature({ path, url }, signature, demand, signal);
  });
  const why = whyNotListed(download, { url, text: decodeText(content) });
  if (why !== null) throw invalidSignature(download.url, demand, why);
}
