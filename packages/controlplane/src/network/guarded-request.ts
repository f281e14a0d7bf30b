import { lookup as resolveName } from 'node:dns';
import type { IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { startRequest } from '@hoodcloud/contracts/network/proxied-request';
import { hostOf, proxyFor } from '@hoodcloud/contracts/network/proxy-settings';

/** A request was not sent. The caller adds which setting would permit it. */
export class PrivateAddressError extends Error {
  constructor() {
    super('its address is inside a private network');
    this.name = 'PrivateAddressError';
  }
}

/** Private networks. To prevent SSRF, a request may reach them only if the configuration allows it. */
const INSIDE = new BlockList();
for (const [network, prefix] of [
  ['0.0.0.0', 8],
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.0.0.0', 24],
  ['192.168.0.0', 16],
  ['198.18.0.0', 15],
  ['224.0.0.0', 3],
] as const) {
  INSIDE.addSubnet(network, prefix, 'ipv4');
}
for (const [network, prefix] of [
  ['::', 127],
  ['64:ff9b::', 96],
  ['fc00::', 7],
  ['fe80::', 10],
  ['ff00::', 8],
] as const) {
  INSIDE.addSubnet(network, prefix, 'ipv6');
}

/** Also checks IPv4-mapped IPv6 addresses. */
export function isPrivateAddress(address: string): boolean {
  return INSIDE.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4');
}

/**
 * Sends a request that cannot reach a private network. To prevent DNS rebinding, the name is resolved once and the
 * request goes to the address that was checked. A proxy resolves the name again, so behind one that protection is the
 * proxy's.
 * @throws PrivateAddressError
 */
export async function guardedRequest(
  url: URL,
  options: RequestOptions,
  allowPrivate: boolean,
  body?: string,
): Promise<IncomingMessage> {
  const host = hostOf(url);
  if (!allowPrivate && isIP(host) !== 0 && isPrivateAddress(host)) throw new PrivateAddressError();
  const proxy = proxyFor(url);
  if (proxy !== null && !allowPrivate) await refusePrivateName(host);
  const direct = { agent: false, ...(!allowPrivate && { lookup: guardedLookup }) };
  const request = await startRequest(url, { ...options, ...direct }, proxy);
  // An error after the response has begun also ends its body, where the reader sees it.
  return new Promise((resolve, reject) => request.on('error', reject).on('response', resolve).end(body));
}

/** A name that does not resolve here is left to the proxy: such networks often have no public DNS. */
function refusePrivateName(host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    guardedLookup(host, {}, (error) => (error instanceof PrivateAddressError ? reject(error) : resolve()));
  });
}

/** A DNS lookup that rejects private addresses. */
const guardedLookup: LookupFunction = (hostname, options, done) => {
  resolveName(hostname, { ...options, all: true }, (error, addresses) => {
    if (error) return done(error, '', 0);
    if (addresses.some(({ address }) => isPrivateAddress(address))) return done(new PrivateAddressError(), '', 0);
    const [first] = addresses;
    if (options.all || !first) return done(null, addresses);
    return done(null, first.address, first.family);
  });
};
