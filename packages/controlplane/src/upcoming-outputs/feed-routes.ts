import { calendarFeedQuerySchema } from '@hoodcloud/contracts/http/upcoming-requests';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import type { Database } from '../db/database.ts';
import { route } from '../http/route.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { feedEntries } from './feed-entries.ts';
import { renderICalendar } from './icalendar.ts';

/** `GET /calendar.ics`. */
export function feedRoutes(api: FastifyInstance, db: Database, chains: ChainLimits): void {
  route(api, 'GET', '/calendar.ics', {
    scope: 'read',
    operationId: 'getCalendarFeed',
    summary: 'Get the calendar as an iCalendar feed',
    description:
      'Returns one event for each upgrade that has an estimated time or a deadline. Proposed upgrades are ' +
      'tentative, and done or canceled ones stay for 30 days. Calendar applications cannot send headers, so ' +
      'they authenticate with `key`.',
    tags: ['upcoming'],
    querystring: calendarFeedQuerySchema,
    response: { 200: { content: { 'text/calendar': { schema: z.string() } } } },
    options: { config: { takesCalendarKey: true } },
    handler: async ({ query: { chain_profile_id: chain } }, reply) => {
      const name = chain === undefined ? 'Chain upgrades' : `Upgrades of ${chain}`;
      const file = await renderICalendar(name, await feedEntries(db, chains, chain, new Date()));
      return reply.type('text/calendar; charset=utf-8').header('cache-control', 'no-store').send(file);
    },
  });
}
