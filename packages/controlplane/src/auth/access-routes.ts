import { identitySchema, includesScope, SCOPES } from '@hoodcloud/contracts/http/scopes';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../db/database.ts';
import { identityOf } from '../http/actor.ts';
import { route } from '../http/route.ts';
import { apiKeyRoutes } from './api-key-routes.ts';
import { scopeGrantRoutes } from './scope-grant-routes.ts';

/** Routes for API keys, scope grants and the identity of the caller. */
export function accessRoutes(db: Database): (api: FastifyInstance) => void {
  return (api) => {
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
    apiKeyRoutes(db)(api);
    scopeGrantRoutes(db)(api);
  };
}
