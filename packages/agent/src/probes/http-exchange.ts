import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { startRequest } from '@hoodcloud/contracts/network/proxied-request';
import { proxyFor } from '@hoodcloud/contracts/network/proxy-settings';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { errnoOf } from '../errors/agent-error.ts';
import { withTimeout } from '../host/timers.ts';

/** A probe failed for a reason that the message gives. The message continues a sentence that names the endpoint. */
export class ProbeFailure extends Error {}

export interface Exchange {
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | undefined;
  /** The server is not the node, so the host's proxy settings apply. */
  readonly remote?: boolean | undefined;
  /** Any certificate is accepted. */
  readonly selfSigned?: boolean | undefined;
}

/**
 * Sends a GET, or a POST if there is a body, and follows no redirect. Uses node:http, because fetch compiles a parser
 * of its own that stays in the agent's memory. Opens a new connection each time, because the node may close a kept one
 * just as it is reused.
 */
export async function send(
  url: URL,
  signal: AbortSignal,
  { headers = {}, body, remote, selfSigned }: Exchange = {},
): Promise<IncomingMessage> {
  const method = body === undefined ? 'GET' : 'POST';
  const options = { agent: false, method, headers, signal, ...(selfSigned && { rejectUnauthorized: false }) };
  const request = await startRequest(url, options, remote ? proxyFor(url) : null);
  return new Promise((resolve, reject) => {
    request.on('response', resolve).on('error', reject).end(body);
  });
}

/** Why a request with this timeout signal failed, to follow the endpoint's name. */
export function causeOf(error: unknown, timeout: AbortSignal, timeoutMs: number): string {
  if (error instanceof ProbeFailure) return error.message;
  if (timeout.aborted) return `timed out after ${timeoutMs / 1000} s`;
  // A name with several addresses, such as localhost, fails once for each.
  const first = error instanceof AggregateError ? error.errors[0] : error;
  if (errnoOf(first) === 'ECONNREFUSED') return "can't be read: connection refused";
  return `can't be read: ${networkErrorText(error)}`;
}

/** Makes a request within a time limit. Any failure becomes a ProbeFailure that begins with `what`. */
export function namingFailure<T>(
  what: string,
  timeoutMs: number,
  request: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withTimeout(timeoutMs, (signal) =>
    request(signal).catch((error: unknown) => {
      throw new ProbeFailure(`${what} ${causeOf(error, signal, timeoutMs)}`, { cause: error });
    }),
  );
}
