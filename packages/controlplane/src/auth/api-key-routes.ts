import { idParamsSchema, pageQuerySchema } from '@hoodcloud/contracts/common/fields';
import {
  type ApiKeyView,
  apiKeyPageSchema,
  apiKeySchema,
  type CreatedApiKey,
  createApiKeySchema,
  createdApiKeySchema,
} from '@hoodcloud/contracts/http/api-keys';
import type { FastifyInstance } from 'fastify';
import type { Selectable } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { ApiKeysTable } from '../db/generated/tables.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../http/mutation.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { timestamp, timestampOrNull } from '../http/timestamps.ts';
import { createApiKey, knownScopes, revokeApiKey } from './api-keys.ts';

/** `GET|POST /api-keys`, `DELETE /api-keys/{id}`. */
export function apiKeyRoutes(db: Database): (api: FastifyInstance) => void {
  return (api) => {
    route(api, 'GET', '/api-keys', {
      scope: 'admin',
      operationId: 'listApiKeys',
      summary: 'List API keys',
      description: 'Returns one page of API keys, including revoked ones, ordered by name. Secrets are never returned.',
      tags: ['access'],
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
      tags: ['access'],
      ...mutationSchema,
      body: createApiKeySchema,
      response: { 200: createdApiKeySchema, 201: createdApiKeySchema },
      handler: (request, reply) =>
        mutate<CreatedApiKey>(db, {
          request,
          reply,
          status: 201,
          work: async (tx) => {
            const { name, scopes, reason } = request.body;
            const { id, key } = await createApiKey(tx, { name, scopes, reason, createdBy: actorOf(request) });
            return { ...view(await byId(tx, id)), secret: key };
          },
          withoutSecret: (created) => ({ ...created, secret: '' }),
        }),
    });
    route(api, 'DELETE', '/api-keys/:id', {
      scope: 'admin',
      operationId: 'revokeApiKey',
      summary: 'Revoke an API key',
      description: 'Revokes the key immediately. It stays in the list of keys. Revoking it again has no effect.',
      tags: ['access'],
      params: idParamsSchema,
      ...mutationSchema,
      response: { 200: apiKeySchema },
      handler: mutation(db, 200, async (tx, request) => {
        const { id } = request.params;
        await revokeApiKey(tx, id, actorOf(request));
        return view(await byId(tx, id));
      }),
    });
  };
}

async function byId(db: Db, id: string): Promise<Selectable<ApiKeysTable>> {
  const row = await db.selectFrom('api_keys').selectAll().where('id', '=', id).executeTakeFirst();
  if (!row) throw notFound('api_key', id);
  return row;
}

function view(row: Selectable<ApiKeysTable>): ApiKeyView {
  return {
    id: row.id,
    name: row.name,
    scopes: knownScopes(row.scopes),
    created_by: row.created_by,
    created_at: timestamp(row.created_at),
    last_used_at: timestampOrNull(row.last_used_at),
    revoked_at: timestampOrNull(row.revoked_at),
  };
}
