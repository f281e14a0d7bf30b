import type { ChannelOptions } from '@grpc/grpc-js';
import { isExcluded, ProxySettingError, proxyFor } from '@hoodcloud/contracts/network/proxy-settings';

/**
 * Where a channel to the gateway connects. grpc-js reads the proxy variables in lower case only, and those keep their
 * meaning; this adds `HTTPS_PROXY` and `NO_PROXY`.
 */
export function gatewayRoute(address: string, env: NodeJS.ProcessEnv): { target: string; options: ChannelOptions } {
  const unchanged = { target: address, options: {} };
  if (env.grpc_proxy || env.no_grpc_proxy || !URL.canParse(`https://${address}`)) return unchanged;
  const url = new URL(`https://${address}`);
  if (isExcluded(url, env)) return { target: address, options: { 'grpc.enable_http_proxy': 0 } };
  const proxy = env.https_proxy || env.http_proxy ? null : usableProxy(url, env);
  if (proxy === null) return unchanged;
  const options: ChannelOptions = {
    'grpc.default_authority': address,
    'grpc.http_connect_target': `dns:${address}`,
    ...(proxy.username && { 'grpc.http_connect_creds': decodeURIComponent(`${proxy.username}:${proxy.password}`) }),
  };
  return { target: `${proxy.hostname}:${proxy.port || 80}`, options };
}

/** grpc-js tunnels only through http proxies. With any other value the agent must still reach its gateway. */
function usableProxy(url: URL, env: NodeJS.ProcessEnv): URL | null {
  try {
    const proxy = proxyFor(url, env);
    return proxy?.protocol === 'http:' ? proxy : null;
  } catch (error) {
    if (error instanceof ProxySettingError) return null;
    throw error;
  }
}
