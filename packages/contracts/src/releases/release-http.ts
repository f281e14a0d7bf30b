import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { NO_TLS, networkErrorText } from '@hoodcloud/domain/network/network-error';
import { ReleaseError } from './release-error.ts';

/** How release hosts are reached. */
export interface ReleaseNetwork {
  readonly fetch: typeof fetch;
  readonly signal: AbortSignal;
}

/** A response that has been read whole. */
export interface SmallResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;
}

const TIMEOUT_MS = 60_000;
/** A page of a hundred releases with their notes and assets has several megabytes. */
const MAX_BYTES = 32 * 1024 * 1024;

/**
 * Requests an API document, a checksum list or a signature. Redirects are followed, and `fetch` drops the
 * Authorization header when one leads to another origin.
 * @throws ReleaseError `unreachable`, `bad_response`
 */
export async function fetchSmall(
  network: ReleaseNetwork,
  url: string,
  headers: Readonly<Record<string, string>> = {},
  method: 'GET' | 'HEAD' = 'GET',
): Promise<SmallResponse> {
  const signal = AbortSignal.any([network.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  try {
    const response = await network.fetch(url, { method, headers, signal });
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of response.body ?? []) {
      bytes += chunk.length;
      if (bytes > MAX_BYTES) throw new ReleaseError('bad_response', `${url} is larger than ${MAX_BYTES} bytes.`);
      chunks.push(chunk);
    }
    return { status: response.status, headers: response.headers, body: Buffer.concat(chunks) };
  } catch (cause) {
    if (cause instanceof ReleaseError || network.signal.aborted) throw cause;
    const why = networkErrorText(cause);
    throw new ReleaseError(why === NO_TLS ? 'no_tls' : 'unreachable', `Cannot read ${url}: ${why}.`, { cause });
  }
}

/** The body as JSON; null if it is something else, such as a proxy's error page. */
export function jsonOf({ body }: SmallResponse): unknown {
  try {
    return JSON.parse(body.toString('utf8'));
  } catch {
    return null; // the caller reports what it expected
  }
}

export interface DownloadOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly maxBytes?: number | undefined;
  readonly progress?: DownloadProgress | undefined;
}

export interface DownloadProgress {
  update(receivedBytes: number, totalBytes: number | null): void;
  end(): void;
}

/** @returns `sha256:<hex>` of what was written to the file */
export async function downloadFile(
  network: ReleaseNetwork,
  url: string,
  file: string,
  { headers = {}, maxBytes = Number.POSITIVE_INFINITY, progress }: DownloadOptions = {},
): Promise<string> {
  // Some servers label a .tar.gz as gzip-encoded if that is accepted, and `fetch` would then unpack it.
  const init = { headers: { ...headers, 'accept-encoding': 'identity' }, signal: network.signal };
  const { ok, status, body, headers: answered } = await network.fetch(url, init);
  if (!ok || body === null) {
    await body?.cancel();
    throw new Error(`the server returned HTTP ${status}`);
  }
  const total = Number(answered.get('content-length')) || null;
  const hash = createHash('sha256');
  let received = 0;
  async function* hashed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      received += chunk.length;
      if (Math.max(received, total ?? 0) > maxBytes) throw new Error(`it is larger than ${maxBytes} bytes`);
      progress?.update(received, total);
      yield chunk;
    }
  }
  await pipeline(hashed(body), createWriteStream(file));
  return `sha256:${hash.digest('hex')}`;
}
