import { isIP } from 'node:net';
import { hostOf } from './proxy-settings.ts';

/**
 * grpc-js always sends a TLS server name, and Node refuses an IP address as one. A channel to an IP address sends this
 * name instead, and must then check the certificate against the address itself.
 */
export const NO_SERVER_NAME = { 'grpc.ssl_target_name_override': 'ip-address.invalid' } as const;

/**
 * The IP address for which the server's certificate must be valid; null if it must be valid for a name.
 * @param address `host:port`
 * @param serverName the setting that overrides the host, if it is set
 */
export function certifiedIp(address: string, serverName: string | null | undefined): string | null {
  const url = URL.parse(`https://${address}`);
  const host = serverName || (url === null ? address : hostOf(url));
  return isIP(host) === 0 ? null : host;
}
