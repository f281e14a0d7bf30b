import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { guardedRequest, PrivateAddressError } from './guarded-request.ts';

/** As many as an agent follows. */
const MAX_REDIRECTS = 5;
const REDIRECTS = [301, 302, 303, 307, 308];
const WITHOUT_BODY = [204, 205, 304];
const REMEDY = 'add its origin to HOODCLOUD_SOURCE_PRIVATE_ORIGINS to permit this';

/**
 * A `fetch` for GET and HEAD requests to URLs that strangers may have chosen. Each request, also after a redirect, must use
 * https and a public address, unless its origin is allowed. Credentials do not follow a redirect to another origin.
 * @param headersFor further headers, which are chosen again for each request
 */
export function guardedFetch(
  allowedOrigins: readonly string[],
  headersFor?: (url: URL) => Promise<Record<string, string>>,
): typeof fetch {
  return async (input, init) => {
    const headers = new Headers(init?.headers);
    if (!headers.has('user-agent')) headers.set('user-agent', 'hoodcloud-rollout');
    let url = new URL(String(input));
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects += 1) {
      const sent = new Headers({ ...Object.fromEntries(headers), ...(await headersFor?.(url)) });
      const answer = await get(url, sent, init ?? {}, allowedOrigins.includes(url.origin));
      const { location } = answer.headers;
      if (location === undefined || !REDIRECTS.includes(answer.statusCode ?? 0)) return responseOf(answer);
      answer.destroy();
      const next = new URL(location, url);
      if (next.origin !== url.origin) headers.delete('authorization');
      url = next;
    }
    throw new Error(`more than ${MAX_REDIRECTS} redirects`);
  };
}

async function get(
  url: URL,
  headers: Headers,
  { method, signal }: RequestInit,
  isAllowed: boolean,
): Promise<IncomingMessage> {
  if (url.protocol !== 'https:' && !isAllowed) throw new Error(`${url.origin} is not https; ${REMEDY}`);
  try {
    return await guardedRequest(
      url,
      { method: method === 'HEAD' ? method : 'GET', headers: Object.fromEntries(headers), signal: signal ?? undefined },
      isAllowed,
    );
  } catch (cause) {
    if (!(cause instanceof PrivateAddressError)) throw cause;
    throw new Error(`${url.origin} is not requested: ${cause.message}; ${REMEDY}`, { cause });
  }
}

function responseOf(answer: IncomingMessage): Response {
  const { statusCode: status = 0 } = answer;
  const hasBody = !WITHOUT_BODY.includes(status);
  if (!hasBody) answer.resume();
  const headers = Object.entries(answer.headers).map(([name, value]): [string, string] => [name, String(value)]);
  return new Response(hasBody ? (Readable.toWeb(answer) as ReadableStream) : null, { status, headers });
}
