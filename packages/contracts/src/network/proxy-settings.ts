import { BlockList, isIP } from 'node:net';

/** A proxy variable has a value that cannot be used. The message omits the value, which may contain a password. */
export class ProxySettingError extends Error {
  constructor(variable: string) {
    super(`${variable} must be an http or https URL such as http://proxy.example.org:3128. SOCKS is not supported`);
    this.name = 'ProxySettingError';
  }
}

/**
 * The proxy for a URL: `https_proxy` for https and `http_proxy` for http, in lower or else upper case. Null for a
 * direct connection.
 * @throws ProxySettingError
 */
export function proxyFor(url: URL, env: NodeJS.ProcessEnv = process.env): URL | null {
  const lower = url.protocol === 'https:' ? 'https_proxy' : 'http_proxy';
  const variable = env[lower]?.trim() ? lower : lower.toUpperCase();
  const value = env[variable]?.trim();
  if (!value || isLoopback(hostOf(url)) || isExcluded(url, env)) return null;
  const text = value.includes('://') ? value : `http://${value}`;
  if (!/^https?:/i.test(text) || !URL.canParse(text)) throw new ProxySettingError(variable);
  return new URL(text);
}

/** The host as sockets want it: an IPv6 address has no brackets. */
export function hostOf(url: URL): string {
  return url.hostname.replace(/^\[(.*)\]$/, '$1');
}

/** A proxy would reach its own loopback interface, not ours. */
function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}

/** Whether `no_proxy` lists the URL's host: as `*`, a domain, an address or a CIDR range, with an optional port. */
export function isExcluded(url: URL, env: NodeJS.ProcessEnv): boolean {
  const host = hostOf(url).replace(/\.$/, '');
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const entries = (env.no_proxy || env.NO_PROXY || '').toLowerCase().split(/[\s,]+/);
  return entries.some((entry) => {
    const [, name = entry, onlyPort] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
    if (name === '' || (onlyPort !== undefined && onlyPort !== port)) return false;
    if (name === '*') return true;
    if (isIP(host) !== 0) return isInRange(host, name);
    const domain = name.replace(/^\*?\./, '').replace(/\.$/, '');
    return host === domain || host.endsWith(`.${domain}`);
  });
}

function isInRange(address: string, range: string): boolean {
  const version = isIP(address);
  const bits = version === 4 ? 32 : 128;
  const [network = '', prefix = String(bits)] = range.split('/');
  if (isIP(network) !== version || !/^\d+$/.test(prefix) || Number(prefix) > bits) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(network, Number(prefix), family);
  return list.check(address, family);
}
