import { lookup as resolveName } from 'node:dns';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { startRequest } from '@hoodcloud/contracts/network/proxied-request';
import { hostOf, proxyFor } from '@hoodcloud/contracts/network/proxy-settings';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { DeliveryError } from '../message/notification-message.ts';

const TIMEOUT_MS = 10_000;
/** How much of an error response is shown to operators. */
const SHOWN_OF_ANSWER = 200;

export interface HookAddress {
  readonly url: string;
  readonly allow_http: boolean;
  readonly allow_private_addresses: boolean;
}

/** Private networks. To prevent SSRF, a webhook may reach them only if its configuration allows it. */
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

/** The reason why an address is blocked, or null if it is allowed. Also checks IPv4-mapped IPv6 addresses. */
export function refusalOf(address: string): string | null {
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
  if (!INSIDE.check(address, family)) return null;
  return 'its address is inside a private network; set allow_private_addresses to permit this';
}

/**
 * Posts to a webhook without following redirects. To prevent DNS rebinding, the name is resolved once and the request
 * goes to the address that was checked. A proxy resolves the name again, so behind one that protection is the proxy's.
 * @throws DeliveryError when the address is blocked or unreachable, or the status is not 2xx
 */
export async function guardedPost(hook: HookAddress, body: string, headers: Record<string, string>): Promise<void> {
  const url = new URL(hook.url);
  if (url.protocol !== 'https:' && !hook.allow_http) {
    throw new DeliveryError('the webhook is not called without TLS; use an https URL, or set allow_http');
  }
  const host = hostOf(url);
  const refusal = !hook.allow_private_addresses && isIP(host) !== 0 ? refusalOf(host) : null;
  if (refusal) throw new DeliveryError(`the webhook is not called: ${refusal}`);
  const answer = await post(url, body, headers, hook.allow_private_addresses).catch((cause: unknown) => {
    if (cause instanceof DeliveryError) throw cause;
    throw new DeliveryError(`the webhook was not reached: ${networkErrorText(cause)}`, { cause });
  });
  if (answer.status >= 200 && answer.status < 300) return;
  throw refused(answer);
}

interface HookAnswer {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly text: string;
}

async function post(url: URL, body: string, headers: Record<string, string>, anywhere: boolean): Promise<HookAnswer> {
  const proxy = proxyFor(url);
  if (proxy !== null && !anywhere) await refusePrivateName(hostOf(url));
  const options = {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'user-agent': 'hoodcloud', ...headers },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    agent: false,
    ...(!anywhere && { lookup: guardedLookup }),
  };
  const sent = await startRequest(url, options, proxy);
  return new Promise((resolve, fail) => {
    sent.on('error', fail);
    sent.on('response', (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        if (text.length < SHOWN_OF_ANSWER) text += chunk;
      });
      response.on('error', fail);
      response.on('end', () =>
        resolve({
          status: response.statusCode ?? 0,
          retryAfter: response.headers['retry-after'],
          text: text.slice(0, SHOWN_OF_ANSWER),
        }),
      );
    });
    sent.end(body);
  });
}

/** A name that does not resolve here is left to the proxy: such networks often have no public DNS. */
function refusePrivateName(host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    guardedLookup(host, {}, (error) => (error instanceof DeliveryError ? reject(error) : resolve()));
  });
}

/** A DNS lookup that rejects private addresses. */
const guardedLookup: LookupFunction = (hostname, options, done) => {
  resolveName(hostname, { ...options, all: true }, (error, addresses) => {
    if (error) return done(error, '', 0);
    const refusal = addresses.map(({ address }) => refusalOf(address)).find((why) => why !== null);
    if (refusal) return done(new DeliveryError(`the webhook is not called: ${refusal}`), '', 0);
    const [first] = addresses;
    if (options.all || !first) return done(null, addresses);
    return done(null, first.address, first.family);
  });
};

/** These 4xx statuses are not about the message itself, so it is retried in case the receiver is fixed. */
const TRIED_AGAIN = [401, 403, 404, 408, 409, 425, 429];

function refused({ status, retryAfter, text }: HookAnswer): DeliveryError {
  const permanent = status >= 400 && status < 500 && !TRIED_AGAIN.includes(status);
  const what = status >= 300 && status < 400 ? `${status} (a redirect, which is not followed)` : String(status);
  // Telegram and Discord also give the delay in the body, Discord with a fraction.
  const seconds = Number(retryAfter ?? /"retry_after":\s*([\d.]+)/.exec(text)?.[1]);
  const retryAfterMs = Number.isFinite(seconds) ? Math.ceil(Math.min(seconds, 3600) * 1000) : null;
  return new DeliveryError(`the webhook answered ${what}${text ? `: ${text.replace(/\s+/g, ' ')}` : ''}`, {
    permanent,
    retryAfterMs,
  });
}
