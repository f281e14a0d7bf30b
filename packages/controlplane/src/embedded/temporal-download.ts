import { createHash } from 'node:crypto';
import { chmodSync, createWriteStream, lstatSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { proxiedFetch } from '@hoodcloud/contracts/network/proxied-fetch';
import * as tar from 'tar';

const VERSION = '1.7.0';
/** Of the release's archives. They are pinned, because a list from the same server would prove nothing. */
const SHA256: Readonly<Record<string, string>> = {
  linux_amd64: '8b5de72e622f4ae062d0d5d948ca398de6212d63b2f25766a1cb810a3dc2d0ed',
  linux_arm64: 'f78d8cf0353b4e04c9024f11e66eaba372f07efe9956de0f41cf03bd31c302f3',
  darwin_amd64: 'a289156e464bdbb667a125b5e94abeab98a74814771ea4828731970cab4e907c',
  darwin_arm64: '88a59ea7b1a51309a873e2a914360865123d5b36528d55f8d7c34c6d79007fda',
};
const SILENCE_MS = 30_000;
const MOST_BYTES = 1024 ** 3;

/**
 * Downloads Temporal's CLI, and unpacks it only once its checksum matches. HOODCLOUD_TEMPORAL_URL names a mirror of the
 * archive, and HOODCLOUD_TEMPORAL_SHA256 the checksum of a different one.
 * @returns the path of the binary in `folder`
 * @throws an error with a message of one line; nothing is left in the folder
 */
export async function downloadTemporal(
  folder: string,
  env: NodeJS.ProcessEnv = process.env,
  silenceMs: number = SILENCE_MS,
): Promise<string> {
  const { url, sha256 } = archiveFor(env);
  mkdirSync(folder, { recursive: true });
  const staging = mkdtempSync(join(folder, '.download-'));
  try {
    const [archive, binary] = [join(staging, 'archive'), join(staging, 'temporal')];
    const found = await save(url, archive, env, silenceMs);
    if (found !== sha256) throw new Error(`its SHA-256 is ${found}, not ${sha256}`);
    const filter = (path: string): boolean => /^(\.\/)?temporal$/.test(path);
    await tar.extract({ file: archive, cwd: staging, strict: true, preserveOwner: false, filter });
    if (!lstatSync(binary, { throwIfNoEntry: false })?.isFile()) throw new Error('it has no file named temporal');
    chmodSync(binary, 0o755);
    const file = await open(binary);
    await file.sync().finally(() => file.close());
    const target = join(folder, `temporal-${sha256.slice(0, 16)}`);
    renameSync(binary, target);
    return target;
  } catch (cause) {
    // A mirror's query may hold a secret.
    throw new Error(`downloading ${url.origin}${url.pathname} failed: ${reasonOf(cause as Error)}`, { cause });
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

function archiveFor(env: NodeJS.ProcessEnv): { url: URL; sha256: string } {
  const platform = `${process.platform}_${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const sha256 = env.HOODCLOUD_TEMPORAL_SHA256?.toLowerCase() || SHA256[platform];
  if (sha256 === undefined) throw new Error(`there is no download for ${platform}`);
  if (!/^[0-9a-f]{64}$/.test(sha256)) throw new Error('HOODCLOUD_TEMPORAL_SHA256 must be 64 hexadecimal digits');
  const url =
    env.HOODCLOUD_TEMPORAL_URL ||
    `https://github.com/temporalio/cli/releases/download/v${VERSION}/temporal_cli_${VERSION}_${platform}.tar.gz`;
  if (/^https?:\/\/[^/@]+\//.test(url) && URL.canParse(url)) return { url: new URL(url), sha256 };
  throw new Error('HOODCLOUD_TEMPORAL_URL must be the http or https URL of an archive, without a password');
}

/** A slow download may take as long as it needs, but a silent one is given up. @returns the SHA-256 */
async function save(url: URL, file: string, env: NodeJS.ProcessEnv, silenceMs: number): Promise<string> {
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(new Error(`no data for ${silenceMs / 1000} s`)), silenceMs);
  const hash = createHash('sha256');
  async function* watched(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of body) {
      bytes += chunk.length;
      if (bytes > MOST_BYTES) throw new Error('it is larger than 1 GiB');
      timer.refresh();
      hash.update(chunk);
      yield chunk;
    }
  }
  try {
    const { ok, status, body } = await proxiedFetch(env)(url, { signal: request.signal });
    if (!ok || body === null) throw new Error(`HTTP ${status}`);
    await pipeline(watched(body), createWriteStream(file));
    return hash.digest('hex');
  } finally {
    clearTimeout(timer);
    request.abort(); // an unread body would keep the process alive
  }
}

/** `fetch` hides the reason behind "fetch failed". */
function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.cause instanceof Error) return reasonOf(error.cause);
  return error.message.split('\n')[0] || (error.code ?? error.name);
}
