import type { EndpointConfig } from '../../config/probe-fields.ts';
import { requestJson } from '../../probes/json-request.ts';

const QUERY_TIMEOUT_MS = 10_000;

/** The response to a GET path or a JSON-RPC method; null if there is none. */
export async function query(endpoint: EndpointConfig, request: string, timeoutMs = QUERY_TIMEOUT_MS): Promise<unknown> {
  const signal = AbortSignal.timeout(timeoutMs);
  const answer = request.startsWith('/')
    ? requestJson(endpoint, request, signal)
    : requestJson(endpoint, '', signal, { jsonrpc: '2.0', id: 1, method: request, params: [] });
  // A node that is starting or busy does not answer, and its files are used instead.
  return (await answer.catch(() => null))?.body ?? null;
}
