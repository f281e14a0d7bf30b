import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { AgentError } from '../../errors/agent-error.ts';
import { RuntimeError, type SignatureSource } from '../contract/runtime-adapter.ts';
import { type Download, downloadArtifact } from './download/artifact-download.ts';
import { type DownloadPolicy, findCredential } from './download/download-policy.ts';
import {
  type Backoff,
  DEFAULT_BACKOFF,
  givenUp,
  openDownload,
  parseUrl,
  requireAllowedScheme,
  requireProxySetting,
  waitBeforeTry,
} from './download/download-request.ts';
import { requireGpgv } from './signature/gpgv.ts';
import {
  readPublishedSignature,
  requireListed,
  requireSigned,
  requireValidSignature,
  type SignatureDemand,
  signatureDemand,
  type TrustedKeys,
} from './signature/require-signature.ts';

const MAX_BYTES = 1024 * 1024;

interface SmallDownload extends DownloadPolicy {
  readonly url: string;
  readonly signal: AbortSignal;
  readonly backoff?: Backoff;
}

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

/**
 * Downloads a signature or a checksum list into memory, with the same rules as other downloads.
 * @throws RuntimeError `download_refused` | `download_failed`
 */
export async function downloadSmallFile(download: SmallDownload): Promise<Buffer> {
  const { url, signal, backoff = DEFAULT_BACKOFF } = download;
  for (let tries = 1; ; tries++) {
    try {
      return await transfer(download);
    } catch (error) {
      if (error instanceof AgentError || !(error instanceof Error)) throw error;
      const goOn =
        tries < backoff.fruitlessTries && !signal.aborted && (await waitBeforeTry(tries, backoff, error, signal));
      if (!goOn) throw givenUp(url, tries, error);
    }
  }
}

async function transfer(download: SmallDownload): Promise<Buffer> {
  const { body, close, total } = await openDownload({ ...download, from: 0, total: null, etag: null });
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body) {
      bytes += (chunk as Buffer).length;
      if (bytes > MAX_BYTES)
        throw new RuntimeError(
          'download_refused',
          `${maskUrls(download.url)} is too large to be a signature or a checksum list`,
        );
      chunks.push(chunk as Buffer);
    }
  } finally {
    close();
  }
  if (total !== null && bytes < total) throw new Error(`the connection ended after ${bytes} of ${total} bytes`);
  return Buffer.concat(chunks);
}
