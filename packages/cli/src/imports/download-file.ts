import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { CliContext } from '../core/cli-context.ts';

export interface DownloadOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly onProgress?: (receivedBytes: number, totalBytes: number | null) => void;
}

/** @returns `sha256:<hex>` of what was written to the file */
export async function downloadFile(
  context: Pick<CliContext, 'fetch' | 'interrupted'>,
  url: string,
  file: string,
  { headers = {}, onProgress }: DownloadOptions = {},
): Promise<string> {
  // Some servers label a .tar.gz as gzip-encoded if that is accepted, and `fetch` would then unpack it.
  const init = { headers: { ...headers, 'accept-encoding': 'identity' }, signal: context.interrupted };
  const { ok, status, body, headers: answered } = await context.fetch(url, init);
  if (!ok || body === null) throw new Error(`the server returned HTTP ${status}`);
  const total = Number(answered.get('content-length')) || null;
  const hash = createHash('sha256');
  let received = 0;
  async function* hashed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      received += chunk.length;
      onProgress?.(received, total);
      yield chunk;
    }
  }
  await pipeline(hashed(body), createWriteStream(file));
  return `sha256:${hash.digest('hex')}`;
}
