import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { RuntimeError } from '../../contract/runtime-adapter.ts';

/** Docker was unreachable or refused a request. `status` is the HTTP status, or null without a response. */
export class DockerError extends RuntimeError {
  readonly status: number | null;
  /** The message from Docker or from the system call. */
  readonly said: string;

  constructor(code: AgentErrorCode, message: string, status: number | null, cause: unknown) {
    super(code, message, { cause });
    this.status = status;
    this.said = saidBy(cause);
  }
}

/** A failed dockerode call: a system call error or an error response. */
interface ModemFailure {
  readonly code?: unknown;
  readonly statusCode?: unknown;
  readonly json?: { readonly message?: unknown } | Buffer | null;
  readonly message?: unknown;
}

const SOCKET_TROUBLE: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such socket',
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'the connection was closed',
  EPIPE: 'the connection was closed',
};

/** Turns a dockerode error into a message for the operator. `what` completes "could not …". */
export function dockerError(error: unknown, what: string, socketPath: string): DockerError {
  const { code, statusCode } = (error ?? {}) as ModemFailure;
  if (typeof statusCode === 'number') {
    return new DockerError(
      'engine_refused',
      `could not ${what}: Docker responded "${saidBy(error)}"`,
      statusCode,
      error,
    );
  }
  if (code === 'EACCES' || code === 'EPERM') {
    const sentence = `could not ${what}: the agent may not use ${socketPath}: run it as root or in the group that owns the socket`;
    return new DockerError('engine_forbidden', sentence, null, error);
  }
  const trouble = SOCKET_TROUBLE[String(code)] ?? saidBy(error);
  return new DockerError(
    'engine_unreachable',
    `could not ${what}: Docker at ${socketPath} is unreachable (${trouble}): start it, or correct runtime.socket of the agent's configuration`,
    null,
    error,
  );
}

/** Whether Docker responded with this HTTP status. */
export function hasStatus(error: unknown, status: number): error is DockerError {
  return error instanceof DockerError && error.status === status;
}

/** Docker's own message, without dockerode's prefix. */
export function saidBy(error: unknown): string {
  if (error instanceof DockerError) return error.said;
  const { json, message } = (error ?? {}) as ModemFailure;
  if (json && 'message' in json && typeof json.message === 'string') return json.message.trim();
  return typeof message === 'string' ? message.replace(/^\(HTTP code \d+\) [^-]* - /, '').trim() : String(error);
}

/** For `catch`: a response with one of these HTTP statuses becomes null, and any other error is thrown again. */
export function nullOnStatus(...statuses: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (statuses.some((status) => hasStatus(error, status))) return null;
    throw error;
  };
}
