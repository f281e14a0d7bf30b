import { approvalListSchema } from '@hoodcloud/contracts/http/approvals';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../db/database.ts';
import { identityOf } from '../http/actor.ts';
import { route } from '../http/route.ts';
import { listApprovals } from './approval-read-model.ts';

/** `GET /approvals`: everything that is waiting for an operator. Actions use the rollout and group endpoints. */
export function approvalRoutes(db: Database): (api: FastifyInstance) => void {
  return (api) => {
    route(api, 'GET', '/approvals', {
      scope: 'read',
      operationId: 'listApprovals',
      summary: 'List what is waiting for an operator',
      description:
        'Returns the rollouts and groups that need an approval, are paused or have not been started. Those ' +
        'that have not been started come last; otherwise the longest wait comes first. `refusal` explains why ' +
        'the caller cannot act on an item. To act, use the endpoints of the rollout or group.',
      tags: ['approvals'],
      response: { 200: approvalListSchema },
      handler: async (request) => ({ items: await listApprovals(db, identityOf(request)) }),
    });
  };
}
