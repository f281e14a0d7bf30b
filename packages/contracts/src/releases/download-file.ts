import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { ReleaseNetwork } from './release-http.ts';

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
