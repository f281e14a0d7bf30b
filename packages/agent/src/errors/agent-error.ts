import { type AgentErrorCode, isOutageError } from '@hoodcloud/domain/attempt/failure-class';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';

/** An operation on the host failed. `code` is stable, and `message` is shown to the operator and logged. */
export class AgentError extends Error {
  readonly code: AgentErrorCode;

  constructor(code: AgentErrorCode, message: string, options?: ErrorOptions) {
    super(maskUrlSecrets(message), options);
    this.name = new.target.name;
    this.code = code;
  }
}

/** The code and message of any thrown value; `internal_error` if it has no code. */
export function describeError(error: unknown): { code: string; message: string } {
  if (error instanceof AgentError) return { code: error.code, message: error.message };
  if (error instanceof Error)
    return { code: errnoOf(error)?.toLowerCase() ?? 'internal_error', message: error.message };
  return { code: 'internal_error', message: String(error) };
}

/** Whether the service manager or the container engine did not answer. */
export function isOutage(error: unknown): error is AgentError {
  return error instanceof AgentError && isOutageError(error.code);
}

/** The `errno` name of a failed system call (`ENOENT`), null when the error is of another kind. */
export function errnoOf(error: unknown): string | null {
  if (!(error instanceof Error) || !('code' in error) || !('syscall' in error)) return null;
  return typeof error.code === 'string' ? error.code : null;
}

/** For `catch`: a system error with one of these codes becomes null, and any other error is thrown again. */
export function nullOn(...codes: readonly string[]): (error: unknown) => null {
  return (error) => {
    if (codes.includes(errnoOf(error) ?? '')) return null;
    throw error;
  };
}

/** `nullOn` for a synchronous call. */
export function orNullOn<T>(codes: readonly string[], call: () => T): T | null {
  try {
    return call();
  } catch (error) {
    return nullOn(...codes)(error);
  }
}
