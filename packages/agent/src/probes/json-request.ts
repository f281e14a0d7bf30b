import type { IncomingMessage } from 'node:http';
import { StringDecoder } from 'node:string_decoder';
import { numberOf, type ProbeResponse, parseJsonPath, selectJson } from '@hoodcloud/domain/health/probe-value';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { authorizationOf } from './authorization.ts';
import { type Exchange, ProbeFailure, send } from './http-exchange.ts';

const MAX_RESPONSE_MIB = 4;
const QUERY_TIMEOUT_MS = 10_000;
const SHOWN_CHARACTERS = 200;

export interface Endpoint extends EndpointConfig, Pick<Exchange, 'remote' | 'selfSigned'> {
  /** Shortens each chunk of a response before it is parsed. A chunk may begin and end anywhere. */
  readonly abridge?: (chunk: string) => string;
}

/**
 * Sends a GET to an endpoint, or a POST if there is a body, and returns the response whatever its status.
 * @param target a path and query below the endpoint's URL; empty for the URL itself
 */
export async function requestJson(
  { url, auth, remote, selfSigned, abridge }: Endpoint,
  target: string,
  signal: AbortSignal,
  body?: unknown,
): Promise<ProbeResponse> {
  const headers = {
    accept: 'application/json',
    ...(auth && { authorization: await authorizationOf(auth) }),
    ...(body !== undefined && { 'content-type': 'application/json' }),
  };
  const response = await send(urlOf(url, target), signal, { headers, body: JSON.stringify(body), remote, selfSigned });
  return { status: response.statusCode ?? 0, body: parsed(await textOf(response, abridge)) };
}

/** The target is never resolved as a URL, so it cannot name another server. A query in the base may be an API key. */
function urlOf(base: string, target: string): URL {
  const url = new URL(base);
  if (target === '') return url;
  const [path = '', ...query] = target.split('?');
  url.pathname = url.pathname.replace(/\/$/, '') + path;
  url.search = [url.search.slice(1), query.join('?')].filter((part) => part !== '').join('&');
  return url;
}

async function textOf(response: IncomingMessage, abridge = (chunk: string): string => chunk): Promise<string> {
  const decoder = new StringDecoder();
  let text = '';
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_MIB * 1024 * 1024) throw new ProbeFailure(`answered more than ${MAX_RESPONSE_MIB} MiB`);
    text += abridge(decoder.write(chunk));
  }
  return (text + decoder.end()).trim(); // also removes a byte order mark
}

/** Some health pages answer with a plain word, such as `ok`. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** A response's status as a failure, with the `message` that REST APIs put in the body. */
export function statusFailure({ status, body }: ProbeResponse): ProbeFailure {
  const hint = status === 401 || status === 403 ? ": check the endpoint's auth in agent.yaml" : messageIn(body);
  return new ProbeFailure(`answered ${status}${hint}`);
}

/** The `message` of an error object after a colon; empty if it has none. */
export function messageIn(error: unknown): string {
  const { message } = Object(error) as { message?: unknown };
  return typeof message === 'string' ? `: ${message.replace(/[\s\p{Cc}]+/gu, ' ').slice(0, SHOWN_CHARACTERS)}` : '';
}

/** The response to a GET path or a JSON-RPC method; null if there is none. */
export async function query(endpoint: EndpointConfig, request: string, timeoutMs = QUERY_TIMEOUT_MS): Promise<unknown> {
  const signal = AbortSignal.timeout(timeoutMs);
  const answer = request.startsWith('/')
    ? requestJson(endpoint, request, signal)
    : requestJson(endpoint, '', signal, { jsonrpc: '2.0', id: 1, method: request, params: [] });
  // A node that is starting or busy does not answer, and then gives no evidence either way.
  return (await answer.catch(() => null))?.body ?? null;
}

export function lacksRoute({ status }: ProbeResponse): boolean {
  return status === 404 || status === 405 || status === 501;
}

export function bodyOf(response: ProbeResponse): unknown {
  if (response.status !== 200) throw statusFailure(response);
  return response.body;
}

export function listIn(response: ProbeResponse, path = 'data'): readonly unknown[] {
  const list = valueAt(bodyOf(response), path);
  if (Array.isArray(list)) return list;
  throw new ProbeFailure(`answered without a list in ${path}`);
}

export function valueAt(document: unknown, path: string): unknown {
  const steps = parseJsonPath(path) ?? [];
  const { depth, value } = selectJson(document, steps);
  return depth === steps.length ? value : undefined;
}

export function numberAt(document: unknown, path: string): number {
  const number = numberOf(valueAt(document, path));
  if (number === null) throw new ProbeFailure(`answered without a number in ${path}`);
  return number;
}

export function textAt(document: unknown, path: string): string {
  const text = valueAt(document, path);
  if ((typeof text === 'string' && text !== '') || typeof text === 'number') return String(text);
  throw new ProbeFailure(`answered without text in ${path}`);
}
