import { createHash } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { ProblemError } from './problem-error.ts';

/** A strong ETag of the values that an operator's decision depends on. Callers omit progress counters. */
export function etagOf(values: readonly (string | number | Date | null)[]): string {
  return `"${createHash('sha256').update(JSON.stringify(values)).digest('base64url').slice(0, 22)}"`;
}

/**
 * Rejects a change if the resource differs from what the caller read. Call it while the row is locked.
 * @throws ProblemError 412 when `If-Match` does not match
 */
export function requireMatch(request: FastifyRequest, etag: string): void {
  const given = request.headers['if-match'];
  if (given === undefined || given === '*') return;
  if (given.split(',').some((tag) => tag.trim() === etag)) return;
  throw new ProblemError(
    412,
    'changed_meanwhile',
    'The resource has changed since you read it. Reload it and try again.',
    {
      details: { etag },
    },
  );
}
