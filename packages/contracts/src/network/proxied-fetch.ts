import type { Dispatcher } from 'undici';
import { proxyFor } from './proxy-settings.ts';

const VARIABLES = ['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'HTTP_PROXY'];

/**
 * A `fetch` that honours the proxy variables, which Node's own ignores. Each redirect is routed by its own URL. It uses
 * HTTP/1.1, where a timeout closes its connection. With HTTP/2, a dead one would fail every request for minutes.
 */
export function proxiedFetch(env: NodeJS.ProcessEnv = process.env): typeof fetch {
  const hasProxy = VARIABLES.some((name) => env[name]);
  let dispatcher: Dispatcher | undefined;
  const viaUndici = async (url: string | URL, init?: object): Promise<unknown> => {
    // Node's own starts faster, and uses HTTP/2 only with TLS.
    if (!hasProxy && String(url).startsWith('http:')) return fetch(url, init);
    const undici = await import('undici');
    dispatcher ??= new undici.Agent({
      allowH2: false,
      factory: (origin, options) => {
        const proxy = proxyFor(new URL(origin), env);
        if (proxy === null) return new undici.Pool(origin, options);
        // Proxies commonly allow tunnels only to port 443, so plain http is forwarded instead.
        return new undici.ProxyAgent({ uri: proxy.href, proxyTunnel: false, allowH2: false });
      },
    });
    return undici.fetch(url, { ...init, dispatcher });
  };
  return viaUndici as typeof fetch;
}
