import type { IncomingMessage } from 'node:http';
import type { DownloadCredential } from '@hoodcloud/contracts/network/download-credentials';
import { ProxyRefusedError, startRequest } from '@hoodcloud/contracts/network/proxied-request';
import { ProxySettingError, proxyFor } from '@hoodcloud/contracts/network/proxy-settings';
import { isPermanentHttpStatus } from '@hoodcloud/domain/attempt/failure-class';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { assetHeaders, rateLimitOf } from '@hoodcloud/domain/network/release-hosts';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { pause } from '../../../host/timers.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';
import { type DownloadAnswer, type DownloadPolicy, findCredential } from './download-policy.ts';

const MAX_REDIRECTS = 5;
/** A transfer that receives nothing for this long is aborted and retried. */
const SILENCE_MS = 30_000;

interface DownloadRequest extends DownloadPolicy {
  readonly url: string;
  readonly signal: AbortSignal;
  /** The bytes already received. `total` and `etag` come from the earlier response. */
  readonly from: number;
  readonly total: number | null;
  readonly etag: string | null;
}

/** A temporary refusal, such as an outage or a rate limit. */
class DownloadRefused extends Error {
  readonly retryAfterMs: number | null;

  constructor(message: string, retryAfterMs: number | null) {
    super(maskUrls(message));
    this.name = 'DownloadRefused';
    this.retryAfterMs = retryAfterMs;
  }
}

/** The received bytes are not a prefix of the server's current file, and must be discarded. */
export class RangeRefused extends Error {}

const MEANINGS: Readonly<Record<number, string>> = {
  401: 'authentication is required',
  403: 'access is forbidden',
  404: 'there is no such file',
  407: 'the proxy requires authentication',
  410: 'the file was removed',
};

/**
 * Asks for a file, or for the rest of one, following at most five redirects and checking the scheme at each. Each
 * request gets the credential for its own URL, so none is carried across a redirect. Uploads come from the gateway.
 * @throws RuntimeError `download_refused` for a permanent error; DownloadRefused or a network error otherwise
 */
export async function openDownload(wanted: DownloadRequest): Promise<DownloadAnswer> {
  if (isUploadUrl(wanted.url)) {
    if (wanted.gateway) return wanted.gateway(wanted);
    throw refused(`${wanted.url} is on the control plane, which only the running agent can download from`);
  }
  let url = parseUrl(wanted.url);
  for (let redirects = 0; ; redirects++) {
    requireAllowedScheme(url, wanted.allowHttpHosts);
    const credential = await findCredential(url, wanted.credentials);
    const response = await ask(url, wanted, credential);
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return readAnswer(url, response, wanted);
    response.destroy();
    if (status === 416 && wanted.from > 0) throw new RangeRefused(`${url.host} rejected the requested byte range`);
    if (![301, 302, 303, 307, 308].includes(status)) throw statusError(url, response, credential);
    if (redirects === MAX_REDIRECTS) {
      throw refused(`${wanted.url} redirects more than ${MAX_REDIRECTS} times: use the final URL`);
    }
    url = parseUrl(response.headers.location ?? '', url);
  }
}

async function ask(url: URL, wanted: DownloadRequest, credential: DownloadCredential | null): Promise<IncomingMessage> {
  const headers: Record<string, string> = {
    'user-agent': 'hoodcloud-agent',
    'accept-encoding': 'identity',
    ...assetHeaders(url),
  };
  if (credential !== null) headers[credential.header] = credential.value;
  if (wanted.from > 0 && wanted.total !== null) {
    headers.range = `bytes=${wanted.from}-`;
    // A weak ETag does not guarantee the same bytes (RFC 9110 §13.1.5), so only the size and checksum are used.
    if (wanted.etag !== null && !wanted.etag.startsWith('W/')) headers['if-range'] = wanted.etag;
  }
  const proxy = requireProxySetting(url);
  const request = await startRequest(url, { headers, signal: wanted.signal, timeout: SILENCE_MS }, proxy);
  return new Promise((resolve, reject) => {
    request.on('response', resolve);
    request.on('timeout', () => request.destroy(new Error(`${url.host} sent no data for ${SILENCE_MS / 1000} s`)));
    request.on('error', (error) => reject(requestError(url, proxy, error)));
    request.end();
  });
}

/** The proxy for a URL, or null. @throws RuntimeError `download_refused` if its variable is invalid */
export function requireProxySetting(url: URL): URL | null {
  try {
    return proxyFor(url);
  } catch (error) {
    throw error instanceof ProxySettingError ? refused(`the agent's ${error.message}`) : error;
  }
}

function requestError(url: URL, proxy: URL | null, error: Error): Error {
  if ('code' in error && /^(CERT_|ERR_TLS_|UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_)/.test(String(error.code))) {
    const advice = 'fix it, or give the agent its CA with NODE_EXTRA_CA_CERTS';
    return refused(`the certificate of ${url.host} can't be trusted (${error.message}): ${advice}`);
  }
  if (error instanceof ProxyRefusedError) {
    return isPermanentHttpStatus(error.status, false) ? refused(error.message) : error;
  }
  return proxy === null
    ? error
    : new Error(`${networkErrorText(error)} (via the proxy ${proxy.host})`, { cause: error });
}

/** Accepts a resumed body only with status 206, the requested offset and the same total size. */
function readAnswer(url: URL, response: IncomingMessage, wanted: DownloadRequest): DownloadAnswer {
  const etag = response.headers.etag ?? null;
  const close = (): void => void response.destroy();
  if (response.statusCode === 206) {
    const [, start, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(response.headers['content-range'] ?? '') ?? [];
    const sameFile = wanted.etag === null || etag === null || etag === wanted.etag;
    if (Number(start) === wanted.from && Number(total) === wanted.total && sameFile) {
      return { body: response, close, resumed: true, total: wanted.total, etag };
    }
    response.destroy();
    throw new RangeRefused(`${url.host} sent a different byte range than requested`);
  }
  const length = response.headers['content-length'];
  return { body: response, close, resumed: false, total: length === undefined ? null : Number(length), etag };
}

function statusError(url: URL, response: IncomingMessage, credential: DownloadCredential | null): Error {
  const { statusCode: status = 0, headers } = response;
  const sentence = `${url.href} answered ${status}${MEANINGS[status] ? `: ${MEANINGS[status]}` : ''}`;
  const limit = rateLimitOf((name) => headers[name]?.toString(), Date.now());
  if (!isPermanentHttpStatus(status, limit !== null)) return new DownloadRefused(sentence, limit?.waitMs ?? null);
  // Private hosts also answer 404 to hide a file.
  if (credential !== null && [401, 403, 404].includes(status)) {
    return refused(`${sentence}. Correct the URL, or the credential for ${credential.urlPrefix}`);
  }
  if (status === 401) return refused(`${sentence}. Add the server to download_credentials, or correct the URL`);
  return refused(`${sentence}. Correct the URL or the server`);
}

/** @throws RuntimeError `download_refused` */
export function parseUrl(text: string, base?: URL): URL {
  if (URL.canParse(text, base?.href)) return new URL(text, base);
  // Node's error is left out, because it repeats the URL with its password.
  throw refused(`"${text}" is not a valid URL`);
}

/** @throws RuntimeError `download_refused` for plain http from a host that the agent's configuration doesn't name */
export function requireAllowedScheme(url: URL, allowHttpHosts: readonly string[]): void {
  if (url.protocol === 'https:') return;
  const allowed =
    url.protocol === 'http:' && (allowHttpHosts.includes(url.hostname) || allowHttpHosts.includes(url.host));
  if (allowed) return;
  throw refused(
    `${url.href} is not https: use an https URL, or add ${url.hostname} to allow_http_hosts in the agent's configuration`,
  );
}

function refused(message: string): RuntimeError {
  return new RuntimeError('download_refused', maskUrls(message));
}

export function givenUp(url: string, tries: number, last: Error): RuntimeError {
  return downloadFailed(`${maskUrls(url)} could not be downloaded in ${tries} tries`, last);
}

export function downloadFailed(what: string, last: Error): RuntimeError {
  return new RuntimeError('download_failed', `${what}; last error: ${networkErrorText(last)}`, { cause: last });
}

/** In milliseconds. Only tries that received no new bytes count. The delay doubles up to the cap, with jitter. */
export interface Backoff {
  readonly firstMs: number;
  readonly capMs: number;
  readonly fruitlessTries: number;
}

export const DEFAULT_BACKOFF: Backoff = { firstMs: 500, capMs: 30_000, fruitlessTries: 8 };

/**
 * Waits before the next try, with capped exponential backoff and jitter in the upper half. A longer Retry-After from
 * the server takes precedence.
 * @returns false if the signal aborted the wait
 */
export async function waitBeforeTry(
  fruitless: number,
  { capMs, firstMs }: Backoff,
  error: Error,
  signal: AbortSignal,
): Promise<boolean> {
  const own = backoffMs({ firstMs, capMs, jitter: 0.5 }, fruitless - 1, Math.random());
  const asked = error instanceof DownloadRefused ? (error.retryAfterMs ?? 0) : 0;
  return pause(Math.max(own, asked), signal);
}
