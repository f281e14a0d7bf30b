import type { FieldError } from '@hoodcloud/contracts/http/problem';

export interface ProblemOptions {
  readonly errors?: readonly FieldError[];
  /** Machine-readable details. */
  readonly details?: Readonly<Record<string, unknown>>;
  readonly cause?: unknown;
}

/** An error with an HTTP status. Only routes use it; services throw `DomainError`. */
export class ProblemError extends Error {
  readonly status: number;
  readonly code: string;
  readonly errors: readonly FieldError[] | undefined;
  readonly details: Readonly<Record<string, unknown>> | undefined;

  constructor(status: number, code: string, message: string, options: ProblemOptions = {}) {
    super(message, { cause: options.cause });
    this.name = 'ProblemError';
    this.status = status;
    this.code = code;
    this.errors = options.errors;
    this.details = options.details;
  }
}

/** A 404 error for the resource that a path names. */
export function notFound(what: string, id: string): ProblemError {
  return new ProblemError(404, `${what}_not_found`, `There is no ${what.replaceAll('_', ' ')} ${id}.`);
}

/** @throws ProblemError 404 if the lookup found nothing */
export function orNotFound<Found>(found: Found | null | undefined, what: string, id: string): Found {
  if (found === null || found === undefined) throw notFound(what, id);
  return found;
}
