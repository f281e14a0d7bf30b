import { STATUS_CODES } from 'node:http';
import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import type { FieldError, Problem } from '@hoodcloud/contracts/http/problem';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { FastifyError } from 'fastify';
import { hasZodFastifySchemaValidationErrors } from 'fastify-type-provider-zod';
import pg from 'pg';
import { ProblemError } from '../http/problem-error.ts';

/** Domain errors that conflict with the current state (409). The others are unprocessable requests (422). */
const CONFLICTS: ReadonlySet<string> = new Set([
  'illegal_transition',
  'control_refused',
  'rollout_active',
  'chain_file_exists',
  'chain_file_in_source',
  'chain_files_changed',
  'node_busy',
  'node_may_run',
  'node_removed',
  'plan_changed',
  'plan_expired',
  'plan_started',
  'rule_holds_nothing',
  'second_person_needed',
  'upcoming_closed',
  'upcoming_changed',
  'draft_changed',
  'upload_needed',
]);

/** Unique constraints that a request can violate, with their error codes and messages. */
const UNIQUE: Readonly<Record<string, { code: string; detail: string }>> = {
  active_chains_pkey: { code: 'rollout_active', detail: 'Another rollout is active on this chain.' },
  one_active_rollout_per_chain: { code: 'rollout_active', detail: 'Another rollout is active on this chain.' },
  one_active_group_per_chain: { code: 'rollout_active', detail: 'Another group is active on this chain.' },
  rollouts_name_key: {
    code: 'rollout_name_taken',
    detail: 'Another rollout has this name; names cannot be reused, even after a rollout has finished.',
  },
  nodes_name_key: { code: 'node_name_taken', detail: 'Another node has this name.' },
  one_standing_grant: { code: 'scope_granted_already', detail: 'The subject has this scope already.' },
  api_keys_name_key: { code: 'api_key_name_taken', detail: 'Another API key has this name.' },
};

/** Transient errors: the database is unreachable or shutting down. */
const DATABASE_AWAY = /^(ECONNREFUSED|ECONNRESET|EPIPE|ETIMEDOUT|57P0[1-3]|08\w{3}|53300)$/;
const DEADLOCK = '40P01';

/** Postgres stores no U+0000, neither in a text nor in JSON. */
const UNSTORABLE_TEXT = /^(22021|22P05)$/;

/** Fastify's own errors. */
const FASTIFY: Readonly<Record<string, { code: string; detail: string }>> = {
  FST_ERR_CTP_BODY_TOO_LARGE: { code: 'body_too_large', detail: 'The request body is too large.' },
  FST_ERR_CTP_INVALID_JSON_BODY: { code: 'invalid_json', detail: 'The request body is not JSON.' },
  FST_ERR_CTP_EMPTY_JSON_BODY: { code: 'invalid_json', detail: 'The request body is empty; send {} at least.' },
  FST_ERR_CTP_INVALID_MEDIA_TYPE: {
    code: 'unsupported_media_type',
    detail: 'Send the body as application/json.',
  },
};

/** Converts any error to an RFC 9457 problem. Unexpected errors become a 500 that reveals no internals. */
export function toProblem(error: unknown): Problem {
  if (error instanceof ProblemError) {
    const { status, code, message, errors, details } = error;
    return problem(status, code, message, { ...(errors && { errors: [...errors] }), ...(details && { details }) });
  }
  if (hasZodFastifySchemaValidationErrors(error)) return invalidRequest(error as never);
  if (error instanceof DomainError) {
    const errors = 'errors' in error ? { errors: error.errors as FieldError[] } : {};
    const more = { details: error.details, ...errors };
    if (error.code === 'invalid_request') return problem(400, error.code, error.message, errors);
    if (error.code === 'file_too_large') return problem(413, error.code, error.message);
    return problem(CONFLICTS.has(error.code) ? 409 : 422, error.code, error.message, more);
  }
  if (error instanceof FileFormatError) {
    const errors = error.problems.map((message) => ({ field: '', code: error.code, message }));
    return problem(422, error.code, 'A file in the config directory is invalid.', { errors });
  }
  const failed = 'The control plane failed; its log has the request id and the cause.';
  return ofDatabase(error) ?? ofFastify(error) ?? problem(500, 'internal_error', failed);
}

function ofDatabase(error: unknown): Problem | null {
  if (error instanceof pg.DatabaseError && error.code === '23505') {
    const known = UNIQUE[error.constraint ?? ''];
    return problem(409, known?.code ?? 'conflict', known?.detail ?? 'A resource with this identity already exists.');
  }
  const code = (error as { code?: unknown } | null)?.code;
  if (typeof code !== 'string') return null;
  if (UNSTORABLE_TEXT.test(code))
    return problem(400, 'invalid_text', 'A string in the request contains U+0000, which is not allowed.');
  // Postgres has rolled the transaction back, so clients may repeat the request as they do one that was shed.
  if (code === DEADLOCK) return problem(503, 'overloaded', 'Another change got in the way of this one; try again.');
  if (!DATABASE_AWAY.test(code)) return null;
  return problem(503, 'database_unavailable', 'The database is unreachable; try again in a few seconds.');
}

function ofFastify(error: unknown): Problem | null {
  const { code, statusCode, message } = error as Partial<FastifyError>;
  if (typeof statusCode !== 'number' || statusCode >= 500) return null;
  const known = FASTIFY[code ?? ''];
  return problem(statusCode, known?.code ?? 'bad_request', known?.detail ?? message ?? 'The request is invalid.');
}

interface SchemaValidation {
  readonly validationContext?: string;
  readonly validation: readonly {
    readonly instancePath: string;
    readonly keyword: string;
    readonly message?: string;
  }[];
}

/** Every field that does not fit the schema, by its path: `body.batch_size`. */
function invalidRequest({ validation, validationContext = 'body' }: SchemaValidation): Problem {
  const errors: FieldError[] = validation.map(({ instancePath, keyword, message }) => ({
    field: [validationContext, ...instancePath.split('/').filter(Boolean)].join('.'),
    code: keyword,
    message: message ?? 'is invalid',
  }));
  return problem(400, 'invalid_request', 'The request does not match its schema; see errors.', { errors });
}

function problem(status: number, code: string, detail: string, more: Partial<Problem> = {}): Problem {
  return {
    type: `urn:hoodcloud:problem:${code}`,
    title: STATUS_CODES[status] ?? 'Error',
    status,
    detail,
    code,
    ...more,
  };
}
