import rateLimit from '@fastify/rate-limit';
import underPressure from '@fastify/under-pressure';
import type { FastifyInstance } from 'fastify';
import { actorOf } from '../http/actor.ts';
import { ProblemError } from '../http/problem-error.ts';

const MINUTE_MS = 60_000;
/** With this much event loop delay, requests already time out, and new ones would make it worse. */
const MOST_DELAY_MS = 5_000;
const RETRY_AFTER_SECONDS = 10;

/**
 * Rate-limits each key and user separately, so that a runaway script does not affect others. Counters are in memory, so
 * the limit applies per API process. Unauthenticated requests are not limited by IP address, because all callers share
 * one address behind a proxy.
 */
export async function limitRates(api: FastifyInstance, requestsPerMinute: number): Promise<void> {
  await api.register(rateLimit, { global: false, timeWindow: MINUTE_MS });
  const ask = api.createRateLimit({ max: requestsPerMinute, timeWindow: MINUTE_MS, keyGenerator: actorOf });
  api.addHook('onRequest', async (request, reply) => {
    const account = await ask(request);
    if (account.isAllowed) return;
    reply.headers({
      'ratelimit-limit': account.max,
      'ratelimit-remaining': account.remaining,
      'ratelimit-reset': account.ttlInSeconds,
    });
    if (!account.isExceeded) return;
    const seconds = Math.max(1, account.ttlInSeconds);
    reply.header('retry-after', seconds);
    const message = `${actorOf(request)} exceeded the limit of ${account.max} requests a minute; retry in ${seconds} seconds.`;
    throw new ProblemError(429, 'rate_limited', message, { details: { retry_after_seconds: seconds } });
  });
}

/** Answers 503 instead of queueing when the process can't keep up; health and metrics still answer. */
export async function refuseUnderPressure(api: FastifyInstance): Promise<void> {
  await api.register(underPressure, {
    maxEventLoopDelay: MOST_DELAY_MS,
    // A sample without a tick counts as an infinite delay. With the default of 1 s, one short stall would shed requests.
    sampleInterval: RETRY_AFTER_SECONDS * 1000,
    retryAfter: RETRY_AFTER_SECONDS,
    pressureHandler: (_request, reply) => {
      reply.header('retry-after', RETRY_AFTER_SECONDS);
      throw new ProblemError(503, 'overloaded', 'The API is overloaded; try again in a few seconds.');
    },
  });
}
