import { PROBLEM_CONTENT_TYPE } from '@hoodcloud/contracts/http/problem';
import type { OpenAPIV3_1 } from 'openapi-types';

interface ProblemCase {
  readonly name: string;
  readonly description: string;
  readonly code: string;
  readonly detail: string;
  /** Whether an operation can return this error. */
  readonly when: (operation: Shape) => boolean;
}

/** The properties of an operation that determine its possible errors. */
interface Shape {
  readonly input: boolean;
  readonly path: boolean;
  readonly body: boolean;
  readonly mutation: boolean;
  readonly conditional: boolean;
  /** Whether the operation reads events after a sequence number. */
  readonly follows: boolean;
}

const always = (): boolean => true;

/** Every status that a problem (RFC 9457) may have, with an example. */
const CASES: Readonly<Record<string, ProblemCase>> = {
  '400': {
    name: 'InvalidRequest',
    description: 'The request does not match its schema. `errors` lists each invalid field.',
    code: 'invalid_request',
    detail: 'The request does not match its schema; see errors.',
    when: ({ input }) => input,
  },
  '401': {
    name: 'Unauthorized',
    description: 'The credentials are missing or invalid.',
    code: 'unauthorized',
    detail: 'The API key is unknown or was revoked.',
    when: always,
  },
  '403': {
    name: 'Forbidden',
    description: 'The caller lacks the required scope, or the action must be taken by a different person.',
    code: 'scope_missing',
    detail: 'This needs the scope "admin"; key:reader has read.',
    when: always,
  },
  '404': {
    name: 'NotFound',
    description: 'The resource does not exist.',
    code: 'node_not_found',
    detail: 'There is no node 5f0c8d1e-4f7b-4c56-9a68-0b5c0f8a9d11.',
    when: ({ path, body }) => path || body,
  },
  '409': {
    name: 'Conflict',
    description: 'The request conflicts with the current state.',
    code: 'rollout_active',
    detail: 'Another rollout is active on this chain.',
    when: ({ mutation }) => mutation,
  },
  '410': {
    name: 'EventsPruned',
    description:
      'Some of the requested events have been deleted. Resume after `details.go_on_after` to read without gaps.',
    code: 'events_pruned',
    detail:
      'Some events between number 100 and 5000 are no longer kept. Resume with after=5000 to read without gaps, or use after=0 to read all retained events.',
    when: ({ follows }) => follows,
  },
  '412': {
    name: 'PreconditionFailed',
    description: 'The resource no longer matches the ETag in If-Match.',
    code: 'changed_meanwhile',
    detail: 'The resource has changed since you read it. Reload it and try again.',
    when: ({ conditional }) => conditional,
  },
  '413': {
    name: 'BodyTooLarge',
    description: 'The request body exceeds the size limit.',
    code: 'body_too_large',
    detail: 'The request body is too large.',
    when: ({ body }) => body,
  },
  '415': {
    name: 'UnsupportedMediaType',
    description: 'The body is not JSON.',
    code: 'unsupported_media_type',
    detail: 'Send the body as application/json.',
    when: ({ body }) => body,
  },
  '422': {
    name: 'RulesBroken',
    description: 'The request is well-formed but fails validation. `errors` lists each violation.',
    code: 'rules_broken',
    detail: 'The rollout breaks 1 rule.',
    when: ({ mutation, path }) => mutation || path,
  },
  '429': {
    name: 'TooManyRequests',
    description: 'The caller exceeded its rate limit. Retry-After says how long to wait.',
    code: 'rate_limited',
    detail: 'Too many requests; retry in 12 seconds.',
    when: always,
  },
  '500': {
    name: 'InternalError',
    description: 'The control plane failed; its log has the request id and the cause.',
    code: 'internal_error',
    detail: 'The control plane failed; its log has the request id and the cause.',
    when: always,
  },
  '503': {
    name: 'Unavailable',
    description: 'The database or the identity provider is unreachable, or the server is overloaded. Retry later.',
    code: 'database_unavailable',
    detail: 'The database is unreachable; try again in a few seconds.',
    when: always,
  },
};

/** Adds the error responses that an operation can return. */
export function addProblems(operation: OpenAPIV3_1.OperationObject, method: string): void {
  const parameters = (operation.parameters ?? []).filter((parameter) => 'in' in parameter);
  const body = operation.requestBody !== undefined;
  const shape: Shape = {
    input: parameters.length > 0 || body,
    path: parameters.some((parameter) => parameter.in === 'path'),
    body,
    mutation: method !== 'get',
    conditional: parameters.some((parameter) => parameter.name === 'if-match'),
    follows: parameters.some((parameter) => parameter.name === 'after'),
  };
  operation.responses ??= {};
  for (const [status, { name, when }] of Object.entries(CASES)) {
    if (when(shape)) operation.responses[status] = { $ref: `#/components/responses/${name}` };
  }
}

export function problemResponses(): Record<string, OpenAPIV3_1.ResponseObject> {
  const schema = { $ref: '#/components/schemas/Problem' };
  return Object.fromEntries(
    Object.entries(CASES).map(([status, { name, description, code, detail }]) => {
      const example = {
        type: `urn:hoodcloud:problem:${code}`,
        title: description,
        status: Number(status),
        detail,
        code,
      };
      const headers = ['429', '503'].includes(status)
        ? {
            'Retry-After': {
              description: 'Seconds to wait before retrying.',
              schema: { type: 'integer' as const },
            },
          }
        : undefined;
      const response = {
        description,
        ...(headers && { headers }),
        content: { [PROBLEM_CONTENT_TYPE]: { schema, example } },
      };
      return [name, response];
    }),
  );
}
