import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { AgentError } from '../../../errors/agent-error.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DownloadPolicy } from './download-policy.ts';
import { type Backoff, DEFAULT_BACKOFF, openDownload, waitBeforeTry } from './download-request.ts';

const MAX_BYTES = 1024 * 1024;

interface SmallDownload extends DownloadPolicy {
  readonly url: string;
  readonly signal: AbortSignal;
  readonly backoff?: Backoff;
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
      if (goOn) continue;
      const sentence = `${maskUrls(url)} could not be downloaded in ${tries} tries; last error: ${networkErrorText(error)}`;
      throw new RuntimeError('download_failed', sentence, { cause: error });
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
