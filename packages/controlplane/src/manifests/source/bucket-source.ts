import type { Agent } from 'node:http';
import type { S3Client } from '@aws-sdk/client-s3';
import { readAtMost } from '@hoodcloud/contracts/common/read-input-file';
import { proxyAgent } from '@hoodcloud/contracts/network/proxied-request';
import { proxyFor } from '@hoodcloud/contracts/network/proxy-settings';
import { chainPathOf } from '@hoodcloud/domain/chain-config/chain-paths';
import type { BucketSettings } from '../../config/bucket-settings.ts';
import {
  type ConfigSource,
  MAX_FILE_BYTES,
  type SourceEntry,
  SourceUnavailableError,
  TOO_LARGE,
  UnreadableFileError,
} from './config-source.ts';

/** For one request with its retry and its body. */
const TIMEOUT_MS = 10_000;

type Sdk = typeof import('./s3-sdk.ts');

/** A bucket on any S3-compatible server. It needs `s3:ListBucket` and `s3:GetObject`. */
export class BucketSource implements ConfigSource {
  readonly isLocal = false;
  readonly name: string;
  readonly #settings: BucketSettings;
  readonly #pageSize: number;
  #opened: Promise<{ readonly sdk: Sdk; readonly client: S3Client }> | undefined;

  constructor(settings: BucketSettings, pageSize = 1000) {
    this.name = `s3://${settings.bucket}/${settings.prefix}`;
    this.#settings = settings;
    this.#pageSize = pageSize;
  }

  async list(chain: string | null): Promise<SourceEntry[]> {
    const folders = chain === null ? [''] : [`${chain}/`, `upgrades/${chain}/`];
    try {
      const entries = (await Promise.all(folders.map((folder) => this.#listFolder(folder)))).flat();
      return entries.filter((entry) => chain === null || entry.chain === chain);
    } catch (error) {
      throw this.#unavailable(error);
    }
  }

  async read(path: string): Promise<Uint8Array | null> {
    const { sdk, client } = await this.#open();
    try {
      const command = new sdk.GetObjectCommand({ Bucket: this.#settings.bucket, Key: this.#settings.prefix + path });
      const { Body: body } = await client.send(command, { abortSignal: AbortSignal.timeout(TIMEOUT_MS) });
      // Node fails the stream if the connection ends before the announced length.
      const content = await readAtMost(body as AsyncIterable<Uint8Array>, MAX_FILE_BYTES);
      if (content.length > MAX_FILE_BYTES) throw new UnreadableFileError(TOO_LARGE);
      return content;
    } catch (error) {
      if (error instanceof UnreadableFileError) throw error;
      if (error instanceof sdk.NoSuchKey) return null;
      if (error instanceof sdk.S3ServiceException && error.$metadata.httpStatusCode === 403) {
        throw new UnreadableFileError(`cannot be read (${error.name})`);
      }
      throw this.#unavailable(error);
    }
  }

  async close(): Promise<void> {
    (await this.#opened)?.client.destroy();
  }

  async #listFolder(folder: string): Promise<SourceEntry[]> {
    const { sdk, client } = await this.#open();
    const { bucket, prefix } = this.#settings;
    const entries: SourceEntry[] = [];
    let token: string | undefined;
    do {
      const input = { Bucket: bucket, Prefix: prefix + folder, MaxKeys: this.#pageSize, ContinuationToken: token };
      const abortSignal = AbortSignal.timeout(TIMEOUT_MS);
      const page = await client.send(new sdk.ListObjectsV2Command(input), { abortSignal });
      // A proxy's or web server's 200 parses as an empty listing, which would look as if every file were deleted.
      if (page.IsTruncated === undefined && page.Name === undefined) throw new Error('the answer is not an S3 listing');
      for (const { Key: key = '', ETag: etag } of page.Contents ?? []) {
        const path = key.slice(prefix.length);
        const chain = chainPathOf(path)?.chain;
        if (chain !== undefined) entries.push({ chain, path, version: etag || null });
      }
      token = page.IsTruncated ? page.NextContinuationToken : undefined;
      if (page.IsTruncated && !token) throw new Error('the listing is incomplete and has no continuation token');
    } while (token);
    return entries;
  }

  /** The SDK is large, so only a process that reads the bucket loads it. */
  #open(): Promise<{ readonly sdk: Sdk; readonly client: S3Client }> {
    const { endpoint, pathStyle, region, credentials } = this.#settings;
    this.#opened ??= import('./s3-sdk.ts').then(async (sdk) => ({
      sdk,
      client: new sdk.S3Client({
        region,
        forcePathStyle: pathStyle,
        followRegionRedirects: true,
        maxAttempts: 2,
        requestHandler: await agentsFor(new URL(endpoint ?? `https://s3.${region}.amazonaws.com`)),
        ...(endpoint !== null && { endpoint }),
        ...(credentials !== null && { credentials: { ...credentials } }),
      }),
    }));
    return this.#opened;
  }

  /** Uses the error's code, because some servers put a request ID in the message, which would change at every poll. */
  #unavailable(error: unknown): SourceUnavailableError {
    const { code, name, message } = error as NodeJS.ErrnoException;
    const cause = name === 'AbortError' ? 'timeout' : (code ?? (name === 'Error' ? message.split('\n')[0] : name));
    return new SourceUnavailableError(`${this.name} cannot be read (${cause})`);
  }
}

/** The SDK reads no proxy variable by itself. */
async function agentsFor(url: URL): Promise<{ httpAgent?: Agent; httpsAgent?: Agent }> {
  const proxy = proxyFor(url);
  return proxy === null
    ? {}
    : { [url.protocol === 'https:' ? 'httpsAgent' : 'httpAgent']: await proxyAgent(url, proxy) };
}
