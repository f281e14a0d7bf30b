import { proxiedFetch } from '@hoodcloud/contracts/network/proxied-fetch';
import { isPermanentHttpStatus } from '@hoodcloud/domain/attempt/failure-class';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { assetHeaders, rateLimitOf } from '@hoodcloud/domain/network/release-hosts';
import { type FindCredential, NO_CREDENTIALS } from '../manifests/download-credentials.ts';
import type { ArtifactProbe, ProbeArtifact } from '../rollouts/release/artifact-probe.ts';

/** Keeps planning responsive. A server slower than this could not serve a fleet anyway. */
const LIMIT_MS = 5000;
/** As many as an agent follows. */
const MAX_REDIRECTS = 5;
/** A presigned URL is valid for GET only, and some servers do not implement HEAD. */
const HEAD_REFUSED = [400, 403, 405, 501];

/**
 * Asks for an artifact's size with a HEAD request or, where that is refused, a GET of its first byte. A failure never
 * rejects a rollout, because hosts may reach servers that the control plane cannot.
 * @param limitMs the timeout for all requests together
 */
export function probeArtifactByHead(
  limitMs = LIMIT_MS,
  findCredential: FindCredential = NO_CREDENTIALS,
): ProbeArtifact {
  const send = proxiedFetch();
  /** Redirects are followed here, so that each request gets only the credential for its own URL. */
  async function ask(url: URL, method: 'HEAD' | 'GET', signal: AbortSignal, redirects = 0): Promise<Response> {
    const credential = await findCredential(url.href);
    const headers = {
      'accept-encoding': 'identity',
      ...assetHeaders(url),
      ...(method === 'GET' && { range: 'bytes=0-0' }),
      ...basicAuthorization(url),
      ...(credential && { [credential.header]: credential.value }),
    };
    const response = await send(`${url.origin}${url.pathname}${url.search}`, {
      method,
      headers,
      signal,
      redirect: 'manual',
    });
    await response.body?.cancel();
    const location = response.status >= 300 && response.status < 400 ? response.headers.get('location') : null;
    if (location === null || redirects === MAX_REDIRECTS) return response;
    return ask(new URL(location, url), method, signal, redirects + 1);
  }
  return async (url) => {
    try {
      const signal = AbortSignal.timeout(limitMs);
      const head = await ask(new URL(url), 'HEAD', signal);
      return resultOf(HEAD_REFUSED.includes(head.status) ? await ask(new URL(url), 'GET', signal) : head);
    } catch (error) {
      return unreachable(error, limitMs);
    }
  };
}

/** `fetch` refuses a URL with a user name, which agents send as basic authentication. */
function basicAuthorization({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  return { authorization: `Basic ${Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64')}` };
}

function resultOf({ ok, status, headers }: Response): ArtifactProbe {
  if (!ok)
    return { state: 'refused', size_bytes: null, remark: `The server answered ${status}: ${outlook(status, headers)}` };
  const size = status === 206 ? headers.get('content-range')?.split('/')[1] : headers.get('content-length');
  return /^\d+$/.test(size ?? '')
    ? { state: 'reachable', size_bytes: Number(size), remark: null }
    : { state: 'reachable', size_bytes: null, remark: 'The server does not report the size.' };
}

function outlook(status: number, headers: Headers): string {
  const rateLimited = rateLimitOf((name) => headers.get(name), Date.now()) !== null;
  if (!isPermanentHttpStatus(status, rateLimited)) return 'a host that gets this response waits and tries again.';
  if (status === 401 || status === 403) return 'only hosts with a credential of their own can download it.';
  return 'a host that gets this response fails before anything is stopped.';
}

function unreachable(error: unknown, limitMs: number): ArtifactProbe {
  const why = (error as Error).name === 'TimeoutError' ? `no answer in ${limitMs / 1000} s` : networkErrorText(error);
  const remark = `Not reachable from the control plane (${why}); the hosts may still be able to reach it.`;
  return { state: 'unreachable', size_bytes: null, remark };
}
