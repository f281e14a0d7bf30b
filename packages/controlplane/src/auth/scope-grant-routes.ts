import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  createScopeGrantSchema,
  type ScopeGrantView,
  scopeGrantListQuerySchema,
  scopeGrantPageSchema,
  scopeGrantSchema,
} from '@hoodcloud/contracts/http/scopes';
import type { FastifyInstance } from 'fastify';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutation, mutationSchema } from '../http/mutation.ts';
import { decodeCursor, toPage } from '../http/page-cursor.ts';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { grantScope, revokeScope, scopeGrantView } from './scope-grants.ts';

const tags = ['access'];

/** Routes that manage the scopes granted to JWT subjects. */
export function scopeGrantRoutes(db: Database): (api: FastifyInstance) => void {
  return (api) => {
    route(api, 'GET', '/scope-grants', {
      scope: 'admin',
      operationId: 'listScopeGrants',
      summary: 'List scope grants',
      description:
        'Returns one page of the scopes granted to JWT subjects, including revoked grants, ordered by subject. ' +
        'Scopes that come from the roles claim of a token are not listed.',
      tags,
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
      tags,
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
      tags,
      params: idParamsSchema,
      ...mutationSchema,
      response: { 200: scopeGrantSchema },
      handler: mutation(db, 200, async (tx, request) => {
        await revokeScope(tx, request.params.id, actorOf(request));
        return byId(tx, request.params.id);
      }),
    });
  };
}

async function byId(db: Db, id: string): Promise<ScopeGrantView> {
  const row = await db.selectFrom('scope_grants').selectAll().where('id', '=', id).executeTakeFirst();
  if (!row) throw notFound('scope_grant', id);
  return scopeGrantView(row);
}
