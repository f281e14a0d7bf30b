import { idParamsSchema, pageQuerySchema } from '@hoodcloud/contracts/common/fields';
import {
  type ApiKeyView,
  apiKeyPageSchema,
  apiKeySchema,
  createApiKeySchema,
  createdApiKeySchema,
} from '@hoodcloud/contracts/http/api-keys';
import {
  createScopeGrantSchema,
  identitySchema,
  includesScope,
  SCOPES,
  type ScopeGrantView,
  scopeGrantListQuerySchema,
  scopeGrantPageSchema,
  scopeGrantSchema,
} from '@hoodcloud/contracts/http/scopes';
import type { FastifyInstance } from 'fastify';
import { type Selectable, sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { ApiKeysTable } from '../db/generated/tables.ts';
import { actorOf, identityOf } from '../http/actor.ts';
import { mutation, mutationSchema } from '../http/mutation.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound, orNotFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { shownColumns } from '../http/views.ts';
import { createApiKey, knownScopes, revokeApiKey } from './api-keys.ts';
import { grantScope, revokeScope, scopeGrantView } from './scope-grants.ts';

/** Routes for API keys, scope grants and the identity of the caller. */
export function accessRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/identity', {
    scope: 'read',
    operationId: 'getIdentity',
    summary: 'Get the caller’s identity',
    description:
      'Returns the actor name that the audit log records for these credentials, and every scope that they ' +
      'include.',
    tags: ['access'],
    response: { 200: identitySchema },
    handler: async (request) => {
      const { actor, scopes } = identityOf(request);
      return { actor, scopes: SCOPES.filter((scope) => includesScope(scopes, scope)) };
    },
  });
  apiKeyRoutes(api, db);
  scopeGrantRoutes(api, db);
}

/** Routes that manage the scopes granted to JWT subjects. */
function scopeGrantRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/scope-grants', {
    scope: 'admin',
    operationId: 'listScopeGrants',
    summary: 'List scope grants',
    description:
      'Returns one page of the scopes granted to JWT subjects, including revoked grants, ordered by subject. ' +
      'Scopes that come from the roles claim of a token are not listed.',
    querystring: scopeGrantListQuerySchema,
    response: { 200: scopeGrantPageSchema },
    handler: async ({ query: { cursor, limit, subject } }) => {
      let select = db
        .selectFrom('scope_grants')
        .selectAll()
        .orderBy('subject')
        .orderBy('id')
        .limit(limit + 1);
      if (subject !== undefined) select = select.where('subject', '=', subject);
      if (cursor) {
        const [after, id] = decodeCursor(cursor, ['text', 'uuid']);
        select = select.where(sql<boolean>`(subject, id) > (${after}, ${id}::uuid)`);
      }
      return toPage(await select.execute(), limit, scopeGrantView, (row) => [row.subject, row.id]);
    },
  });
  route(api, 'POST', '/scope-grants', {
    scope: 'admin',
    operationId: 'createScopeGrant',
    summary: 'Grant a scope to a user',
    description:
      'Grants a scope to every JWT with the given subject (`sub`), starting with its next request. Fails with ' +
      '409 if the subject already has an active grant of this scope.',
    ...mutationSchema,
    body: createScopeGrantSchema,
    response: { 200: scopeGrantSchema, 201: scopeGrantSchema },
    handler: mutation(db, 201, async (tx, request) =>
      byId(tx, await grantScope(tx, { ...request.body, actor: actorOf(request) })),
    ),
  });
  route(api, 'DELETE', '/scope-grants/:id', {
    scope: 'admin',
    operationId: 'revokeScopeGrant',
    summary: 'Revoke a scope grant',
    description:
      'Revokes the grant immediately, including for tokens that were already issued. Revoking it again has no ' +
      'effect.',
    params: idParamsSchema,
    ...mutationSchema,
    response: { 200: scopeGrantSchema },
    handler: mutation(db, 200, async (tx, request) => {
      await revokeScope(tx, request.params.id, actorOf(request));
      return byId(tx, request.params.id);
    }),
  });
}

async function byId(db: Db, id: string): Promise<ScopeGrantView> {
  const row = await db.selectFrom('scope_grants').selectAll().where('id', '=', id).executeTakeFirst();
  if (!row) throw notFound('scope_grant', id);
  return scopeGrantView(row);
}

/** `GET|POST /api-keys`, `DELETE /api-keys/{id}`. */
function apiKeyRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/api-keys', {
    scope: 'admin',
    operationId: 'listApiKeys',
    summary: 'List API keys',
    description: 'Returns one page of API keys, including revoked ones, ordered by name. Secrets are never returned.',
    querystring: pageQuerySchema,
    response: { 200: apiKeyPageSchema },
    handler: async ({ query: { cursor, limit } }) => {
      let select = db
        .selectFrom('api_keys')
        .selectAll()
        .orderBy('name')
        .limit(limit + 1);
      if (cursor) select = select.where('name', '>', String(decodeCursor(cursor, ['text'])[0]));
      return toPage(await select.execute(), limit, view, (row) => [row.name]);
    },
  });
  route(api, 'POST', '/api-keys', {
    scope: 'admin',
    operationId: 'createApiKey',
    summary: 'Create an API key',
    description:
      'Creates a key with the given scopes. The secret is returned only once: it is empty in a dry run and ' +
      'when a request is replayed by its Idempotency-Key. The name must be unique, including among revoked ' +
      'keys.',
    ...mutationSchema,
    body: createApiKeySchema,
    response: { 200: createdApiKeySchema, 201: createdApiKeySchema },
    handler: mutation(
      db,
      201,
      async (tx, request) => {
        const { name, scopes, reason } = request.body;
        const { id, key } = await createApiKey(tx, { name, scopes, reason, createdBy: actorOf(request) });
        return { ...view(await keyById(tx, id)), secret: key };
      },
      (created) => ({ ...created, secret: '' }),
    ),
  });
  route(api, 'DELETE', '/api-keys/:id', {
    scope: 'admin',
    operationId: 'revokeApiKey',
    summary: 'Revoke an API key',
    description: 'Revokes the key immediately. It stays in the list of keys. Revoking it again has no effect.',
    params: idParamsSchema,
    ...mutationSchema,
    response: { 200: apiKeySchema },
    handler: mutation(db, 200, async (tx, request) => {
      const { id } = request.params;
      await revokeApiKey(tx, id, actorOf(request));
      return view(await keyById(tx, id));
    }),
  });
}

async function keyById(db: Db, id: string): Promise<Selectable<ApiKeysTable>> {
  return orNotFound(await db.selectFrom('api_keys').selectAll().where('id', '=', id).executeTakeFirst(), 'api_key', id);
}

function view(row: Selectable<ApiKeysTable>): ApiKeyView {
  return { ...shownColumns(apiKeySchema, row), scopes: knownScopes(row.scopes) };
}
