import type { Dispatcher } from 'undici';
import { proxyFor } from './proxy-settings.ts';

const VARIABLES = ['https_proxy', 'HTTPS_PROXY', 'http_proxy', 'HTTP_PROXY'];

/** A `fetch` that honours the proxy variables, which Node's own ignores. Each redirect is routed by its own URL. */
export function proxiedFetch(env: NodeJS.ProcessEnv = process.env): typeof fetch {
  if (!VARIABLES.some((name) => env[name])) return fetch;
  let dispatcher: Dispatcher | undefined;
  const viaUndici = async (url: string | URL, init?: object): Promise<unknown> => {
    const undici = await import('undici');
    dispatcher ??= new undici.Agent({
      factory: (origin, options) => {
        const proxy = proxyFor(new URL(origin), env);
        if (proxy === null) return new undici.Pool(origin, options);
        // Proxies commonly allow tunnels only to port 443, so plain http is forwarded instead.
        return new undici.ProxyAgent({ uri: proxy.href, proxyTunnel: false });
      },
    });
    return undici.fetch(url, { ...init, dispatcher });
  };
  return viaUndici as typeof fetch;
}
