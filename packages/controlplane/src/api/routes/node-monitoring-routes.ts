import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  nodeLogsQuerySchema,
  nodeLogsSchema,
  nodeMetricsQuerySchema,
  nodeMetricsSchema,
} from '@hoodcloud/contracts/http/node-monitoring';
import { validatorListQuerySchema, validatorPageSchema } from '@hoodcloud/contracts/http/signing';
import type { FastifyInstance } from 'fastify';
import { readNodeLogs } from '../../commands/log-queries.ts';
import type { Database } from '../../db/database.ts';
import { route } from '../../http/route.ts';
import { findNodeMetrics } from '../../nodes/node-metrics.ts';
import { nodeById } from '../../nodes/node-read-model.ts';
import { listValidators } from '../../nodes/validator-list.ts';

/** What nodes are doing now: signatures, metrics and logs. */
export function addMonitoringRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/validators', {
    scope: 'read',
    operationId: 'listValidators',
    summary: 'List validators and their recent signatures',
    description:
      'Returns one page of the nodes that sign or have the type `validator`, with those in trouble first. A ' +
      'validator whose status changes between two requests can move to another page; `counts` covers them all.',
    tags: ['nodes'],
    querystring: validatorListQuerySchema,
    response: { 200: validatorPageSchema },
    handler: ({ query }) => listValidators(db, query, new Date()),
  });
  route(api, 'GET', '/nodes/:id/metrics', {
    scope: 'read',
    operationId: 'getNodeMetrics',
    summary: 'Get the height, lag, peers and memory of a node over time',
    description: 'Returns values from the stored heartbeats of the node, which are kept for a day by default.',
    params: idParamsSchema,
    querystring: nodeMetricsQuerySchema,
    response: { 200: nodeMetricsSchema },
    handler: async ({ params, query }) =>
      findNodeMetrics(db, (await nodeById(db, params.id)).id, query.minutes, new Date()),
  });
  route(api, 'GET', '/nodes/:id/logs', {
    scope: 'operate',
    operationId: 'getNodeLogs',
    summary: 'Get the last log lines of a node',
    description:
      "Asks the node's agent, and waits up to 8 seconds. The agent drops colour codes, shortens lines to 1,000 " +
      'characters and masks the secrets that it recognises. The control plane does not keep the lines.',
    params: idParamsSchema,
    querystring: nodeLogsQuerySchema,
    response: { 200: nodeLogsSchema },
    handler: async ({ params, query }) => readNodeLogs(db, await nodeById(db, params.id), query),
  });
}
