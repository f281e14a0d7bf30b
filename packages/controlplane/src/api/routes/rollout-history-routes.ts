import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  rolloutMetricsSchema,
  rolloutTimelineQuerySchema,
  rolloutTimelineSchema,
} from '@hoodcloud/contracts/http/rollout-history';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../../db/database.ts';
import { route } from '../../http/route.ts';
import { findRolloutMetrics } from '../../rollouts/read/rollout-metrics.ts';
import { requireRollout } from '../../rollouts/read/rollout-read-model.ts';
import { findRolloutTimeline } from '../../rollouts/read/rollout-timeline.ts';

/** What happened to a rollout's nodes over time. */
export function addHistoryRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/rollouts/:id/timeline', {
    scope: 'read',
    operationId: 'getRolloutTimeline',
    summary: 'Get the phases and downtime of each node',
    description:
      'Returns one page of the nodes that have started, each with the phases of its latest attempt, and the ' +
      'median and longest downtime of the whole rollout.',
    params: idParamsSchema,
    querystring: rolloutTimelineQuerySchema,
    response: { 200: rolloutTimelineSchema },
    handler: async ({ params: { id }, query }) => {
      await requireRollout(db, id);
      return findRolloutTimeline(db, id, query);
    },
  });
  route(api, 'GET', '/rollouts/:id/metrics', {
    scope: 'read',
    operationId: 'getRolloutMetrics',
    summary: 'Get height and peers before and after the upgrade',
    description:
      'Returns the height and peers of the first batch beside those of the rest, from 10 minutes before the ' +
      'first attempt to 10 minutes after the last. Values come from heartbeats, which are kept for a day by ' +
      "default. Peers are known if the chain's health rules read a metric whose name ends in `peers` or " +
      '`peer_count`.',
    params: idParamsSchema,
    response: { 200: rolloutMetricsSchema },
    handler: async ({ params: { id } }) => {
      await requireRollout(db, id);
      return findRolloutMetrics(db, id, new Date());
    },
  });
}
