import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@hoodcloud/contracts/common/fields';
import { type ServerSentEvent, serverSentEvents } from '@hoodcloud/contracts/http/event-stream';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { CliError } from '../core/cli-error.ts';
import type { Credentials } from '../session/credentials-file.ts';
import { ApiError, apiError } from './problem.ts';

const TIMEOUT_MS = 30_000;
/** A command of several requests, such as `create --start`, must not be left half done because one of them was shed. */
const OVERLOAD_PAUSES_MS = [1_000, 2_000, 4_000, 8_000];

/** Query parameters; undefined and null values are omitted. */
export type Query = Readonly<Record<string, string | number | boolean | null | undefined>>;

/** Client for the control plane's HTTP API. Adds the API key and idempotency keys, and turns problems into errors. */
export class ApiClient {
  readonly #to: Credentials;
  readonly #fetch: typeof fetch;
  readonly #interrupted: AbortSignal;

  constructor(to: Credentials, io: { readonly fetch: typeof fetch; readonly interrupted: AbortSignal }) {
    this.#to = to;
    this.#fetch = io.fetch;
    this.#interrupted = io.interrupted;
  }

  /** @throws ApiError when the server refuses, CliError when it can't be reached */
  async get<Answer>(path: string, query: Query = {}): Promise<Answer> {
    return this.#json<Answer>('GET', withQuery(path, query));
  }

  /** A response that is not JSON. @throws as `get` */
  async text(path: string, query: Query = {}): Promise<string> {
    const signal = AbortSignal.any([this.#interrupted, AbortSignal.timeout(TIMEOUT_MS)]);
    return this.#send('GET', withQuery(path, query), { headers: {}, signal })
      .then((response) => response.text())
      .catch((error: unknown) => Promise.reject(this.#explained(error, 'GET', signal)));
  }

  /** The address of a resource, for other programs. */
  urlOf(path: string, query: Query): string {
    return `${this.#to.url}${withQuery(path, query)}`;
  }

  /**
   * Sends a POST with a fresh Idempotency-Key, so that a retry by a proxy creates nothing twice.
   * @throws ApiError when the server refuses, CliError when it can't be reached
   */
  async post<Answer>(path: string, body: unknown = {}, query: Query = {}, timeoutMs = TIMEOUT_MS): Promise<Answer> {
    return this.#json<Answer>('POST', withQuery(path, query), body, timeoutMs);
  }

  /** Replaces a resource; repeating the request changes nothing. @throws as `post` */
  async put<Answer>(path: string, body: unknown, query: Query = {}): Promise<Answer> {
    return this.#json<Answer>('PUT', withQuery(path, query), body);
  }

  /** @throws ApiError when the server refuses, CliError when it can't be reached */
  async delete<Answer>(path: string, query: Query = {}): Promise<Answer> {
    return this.#json<Answer>('DELETE', withQuery(path, query));
  }

  /** Streams a file as the body of a PUT, for as long as that takes. @throws as `post` */
  async putFile<Answer>(
    path: string,
    { content, size }: { readonly content: AsyncIterable<Uint8Array>; readonly size: number },
    query: Query = {},
  ): Promise<Answer> {
    const headers = { 'content-type': 'application/octet-stream', 'content-length': String(size) };
    // A request that may be redirected keeps a copy of its whole body in memory.
    const init = { headers, body: content, duplex: 'half', redirect: 'error', signal: this.#interrupted } as const;
    return (await parsed(await this.#send('PUT', withQuery(path, query), init))) as Answer;
  }

  /** Reads a stream of server-sent events until it ends or `signal` aborts; `lastId` continues after that event. */
  async *events(path: string, lastId: string | null, signal: AbortSignal): AsyncGenerator<ServerSentEvent> {
    const headers = { accept: 'text/event-stream', ...(lastId !== null && { 'last-event-id': lastId }) };
    const response = await this.#send('GET', path, { headers, signal: AbortSignal.any([signal, this.#interrupted]) });
    if (response.body) yield* serverSentEvents(response.body);
  }

  async #json<Answer>(method: string, path: string, body?: unknown, timeoutMs = TIMEOUT_MS): Promise<Answer> {
    const signal = AbortSignal.any([this.#interrupted, AbortSignal.timeout(timeoutMs)]);
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const headers = {
      accept: 'application/json',
      ...(method !== 'GET' && { 'idempotency-key': randomUUID() }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
    };
    for (let tries = 0; ; tries += 1) {
      try {
        const response = await this.#send(method, path, { headers, signal, ...sent });
        return (response.status === 204 ? undefined : await parsed(response)) as Answer;
      } catch (error) {
        const pauseMs = OVERLOAD_PAUSES_MS[tries];
        if (!(error instanceof ApiError && error.code === 'overloaded') || pauseMs === undefined)
          throw this.#explained(error, method, signal);
        await sleep(pauseMs, undefined, { signal: this.#interrupted });
      }
    }
  }

  /** Words a timeout or an answer that broke off. As a `CliError`, it does not end a watch. */
  #explained(cause: unknown, method: string, timeout: AbortSignal): unknown {
    if (cause instanceof CliError || this.#interrupted.aborted) return cause;
    const what = timeout.aborted ? 'did not answer in time' : `did not finish its answer: ${reasonOf(cause)}`;
    if (method === 'GET') return new CliError(`${this.#to.url} ${what}.`, { next: 'try again', cause });
    const next = 'check its result before you repeat the command: hoodctl overview';
    return new CliError(`${this.#to.url} ${what}. The request may have been carried out.`, { next, cause });
  }

  async #send(method: string, path: string, init: RequestInit & { headers: object }): Promise<Response> {
    const url = `${this.#to.url}${path}`;
    const headers = { ...init.headers, authorization: `Bearer ${this.#to.apiKey}` };
    const response = await this.#fetch(url, { ...init, method, headers }).catch((cause: unknown) => {
      if (this.#interrupted.aborted || init.signal?.aborted) throw cause;
      throw new CliError(`Cannot reach ${this.#to.url}: ${reasonOf(cause)}.`, {
        next: 'check the URL and that the "api" role is running there: curl URL/health',
        cause,
      });
    });
    if (response.ok) return response;
    throw apiError(response.status, await parsed(response), `${method} ${path}`);
  }
}

function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined || value === null ? [] : [[name, String(value)] as [string, string]],
  );
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs)}`;
}

/** The JSON body; null when it is empty or something else (a proxy's page). */
async function parsed(response: Response): Promise<unknown> {
  const text = await response.text();
  try {
    return text === '' ? null : JSON.parse(text);
  } catch {
    return null; // the caller falls back to the HTTP status
  }
}

/** undici hides the system's error one level down. */
function reasonOf(cause: unknown): string {
  const inner = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause;
  const { code } = inner as { code?: string };
  if (code === 'ECONNREFUSED') return 'connection refused';
  if (code === 'ENOTFOUND') return 'host not found';
  return networkErrorText(inner);
}

/** Reads every page of a list. */
export async function allPages<Item>(api: ApiClient, path: string, query: Query = {}): Promise<Item[]> {
  const items: Item[] = [];
  let cursor: string | null = null;
  do {
    const page: Page<Item> = await api.get<Page<Item>>(path, { ...query, cursor, limit: 500 });
    items.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor !== null);
  return items;
}
