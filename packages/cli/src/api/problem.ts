import { CliError } from '../core/cli-error.ts';
import { nextCommand } from './next-command.ts';

/** The fields of a problem body (RFC 9457) that the CLI reads. */
export interface ProblemBody {
  readonly title?: string;
  readonly detail?: string;
  readonly code?: string;
  readonly violations?: readonly { readonly rule?: number; readonly code?: string; readonly message?: string }[];
  readonly errors?: readonly { readonly path?: string; readonly field?: string; readonly message?: string }[];
}

/** The server refused; `code` is the problem's stable code. */
export class ApiError extends CliError {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string, options: { details: readonly string[]; next?: string }) {
    super(message, options);
    this.name = 'ApiError';
    this.status = status;
    this.code = code;
  }
}

/** Turns a non-2xx response into an error for the operator. `body` is the parsed JSON, or null. */
export function apiError(status: number, body: unknown, request: string): ApiError {
  const problem = isRecord(body) ? (body as ProblemBody) : {};
  const code = typeof problem.code === 'string' ? problem.code : `http_${status}`;
  const message = problem.detail ?? problem.title ?? `The control plane returned HTTP ${status} for ${request}.`;
  return new ApiError(status, code, message, { details: details(problem), next: nextCommand(status, code) });
}

/** For a `catch` on a request that an older control plane does not know. */
export function nullIfMissing(error: unknown): null {
  if (error instanceof ApiError && error.status === 404) return null;
  throw error;
}

function details({ violations, errors }: ProblemBody): string[] {
  const rules = list(violations).map(({ rule, code, message }) => {
    const name = rule === undefined ? code : `rule ${rule}`;
    return `- ${message ?? code ?? 'unnamed'}${name ? ` (${name})` : ''}`;
  });
  const fields = list(errors).map(({ path, field, message }) => {
    const where = path ?? field;
    return `- ${where ? `${where}: ` : ''}${message ?? 'is invalid'}`;
  });
  return [...rules, ...fields];
}

const list = <Item>(value: readonly Item[] | undefined): readonly Item[] => (Array.isArray(value) ? value : []);

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
