import { type Agent, type ClientRequest, request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { checkServerIdentity } from 'node:tls';
import { hostOf } from './proxy-settings.ts';

/** The proxy did not open a tunnel. Its status must not be mistaken for the server's. */
export class ProxyRefusedError extends Error {
  readonly status: number;

  constructor(proxy: URL, url: URL, status: number) {
    const hint = status === 407 ? ": add a user name and password to the proxy's URL, or correct them" : '';
    super(`the proxy ${proxy.host} answered ${status} for ${url.host}${hint}`);
    this.name = 'ProxyRefusedError';
    this.status = status;
  }
}

/**
 * Starts a `node:http` request, directly or through a proxy. The caller listens for `response` and `error`, and ends
 * it. For https the proxy sees only the host and port.
 * @param proxy from `proxyFor`
 */
export async function startRequest(url: URL, options: RequestOptions, proxy: URL | null): Promise<ClientRequest> {
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  if (proxy === null) return send(url, options);
  // Until the tunnel is open the request has no socket, so neither its signal nor its timeout would end the wait.
  const connecting = new AbortController();
  const request = send(url, {
    ...options,
    agent: await proxyAgent(url, proxy, connecting.signal),
    // For a URL with an IP address, the library would compare the certificate with the proxy's name.
    checkServerIdentity: (_, certificate) => checkServerIdentity(hostOf(url), certificate),
  });
  const giveUp = (): void => connecting.abort(options.signal?.reason);
  const onSilence = (): void => connecting.abort(new Error(`the proxy ${proxy.host} did not answer`));
  const timer = options.timeout === undefined ? undefined : setTimeout(onSilence, options.timeout).unref();
  function stopWatching(): void {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', giveUp);
  }
  if (options.signal?.aborted) giveUp();
  options.signal?.addEventListener('abort', giveUp);
  request.once('socket', stopWatching).once('error', stopWatching);
  request.once('proxyConnect', ({ statusCode }: { statusCode?: number }) => {
    // Plain http is forwarded without a tunnel, so the proxy has not answered yet.
    if (statusCode !== undefined && statusCode !== 200) request.destroy(new ProxyRefusedError(proxy, url, statusCode));
  });
  return request;
}

/** An agent for requests to the URL's scheme. The libraries are loaded on first use, because most hosts have no proxy. */
export async function proxyAgent(url: URL, proxy: URL, signal?: AbortSignal): Promise<Agent> {
  const ProxyAgent =
    url.protocol === 'https:'
      ? (await import('https-proxy-agent')).HttpsProxyAgent
      : (await import('http-proxy-agent')).HttpProxyAgent;
  return new ProxyAgent(proxy, { ...(signal && { signal }) });
}
