import { request as httpRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { errnoOf } from '../errors/agent-error.ts';

/** A probe failed for a reason that the message gives. The message continues a sentence that names the endpoint. */
export class ProbeFailure extends Error {}

/**
 * Sends a GET, or a POST if there is a body, and follows no redirect. Uses node:http, because fetch compiles a parser
 * of its own that stays in the agent's memory. Opens a new connection each time, because the node may close a kept one
 * just as it is reused.
 */
export function send(
  url: string | URL,
  signal: AbortSignal,
  headers: OutgoingHttpHeaders = {},
  body?: string,
): Promise<IncomingMessage> {
  const request = String(url).startsWith('https:') ? httpsRequest : httpRequest;
  const method = body === undefined ? 'GET' : 'POST';
  return new Promise((resolve, reject) => {
    request(url, { agent: false, method, headers, signal }, resolve).on('error', reject).end(body);
  });
}

/** Why a request with this timeout signal failed, to follow the endpoint's name. */
export function causeOf(error: unknown, timeout: AbortSignal, timeoutMs: number): string {
  if (error instanceof ProbeFailure) return error.message;
  if (timeout.aborted) return `timed out after ${timeoutMs / 1000} s`;
  // A name with several addresses, such as localhost, fails once for each.
  const first = error instanceof AggregateError ? error.errors[0] : error;
  if (errnoOf(first) === 'ECONNREFUSED') return "can't be read: connection refused";
  return `can't be read: ${(first instanceof Error && first.message) || errnoOf(first) || first}`;
}
