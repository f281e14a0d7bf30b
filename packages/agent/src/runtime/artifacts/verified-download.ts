import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import type { SignatureSource } from '../contract/runtime-adapter.ts';
import { type Download, downloadArtifact } from './download/artifact-download.ts';
import { type DownloadPolicy, findCredential } from './download/download-policy.ts';
import { parseUrl, requireAllowedScheme, requireProxySetting } from './download/download-request.ts';
import { downloadSmallFile } from './download/small-download.ts';
import { requireGpgv } from './signature/gpgv.ts';
import { readPublishedSignature, requireListed } from './signature/published-signature.ts';
import {
  requireSigned,
  requireValidSignature,
  type SignatureDemand,
  signatureDemand,
  type TrustedKeys,
} from './signature/require-signature.ts';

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

export type VerifiedDownload = DownloadSource &
  Pick<Download, 'target' | 'attributes' | 'onProgress' | 'requireSpace' | 'budgetMs'>;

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
    if (text === undefined || isUploadUrl(text)) continue;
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
  const { download, policy, signal, target, attributes, onProgress, requireSpace, budgetMs } = wanted;
  const { url, checksum } = download;
  const transfer = { ...policy, url, checksum, signal, target, attributes, onProgress, requireSpace, budgetMs };
  const required = await requireVerifiable(wanted);
  if (required === null) return downloadArtifact(transfer);
  // Fetched first, so that a missing signature or a wrong list fails before the large download.
  const read = (from: string) => downloadSmallFile({ ...policy, url: from, signal });
  const { signature, list } = await readPublishedSignature(required.source, read);
  if (list !== null) {
    await requireListed(download, list, signature, required.demand, signal);
    return downloadArtifact(transfer);
  }
  const verify = (path: string) => requireValidSignature({ path, url }, signature, required.demand, signal);
  return downloadArtifact({ ...transfer, verify });
}
