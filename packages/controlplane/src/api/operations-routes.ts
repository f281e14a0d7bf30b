import type { FastifyInstance } from 'fastify';
import { Histogram, type Registry } from 'prom-client';
import { degradations } from '../telemetry/degradations.ts';

export interface Operations {
  readonly metrics: Registry;
  readonly notReady: () => Promise<string | null>;
}

/** Serves liveness (`/health`), readiness (`/readyz`) and Prometheus metrics (`/metrics`). */
export function operationsRoutes(app: FastifyInstance, { metrics, notReady }: Operations): void {
  const hidden = { schema: { hide: true } };
  app.get('/health', hidden, async () => ({ status: 'ok' }));
  app.get('/readyz', hidden, async (_request, reply) => {
    const reason = await notReady();
    const degraded = degradations();
    if (reason === null) return { status: 'ready', ...(degraded.length > 0 && { degraded }) };
    return reply.code(503).send({ status: 'not_ready', reason });
  });
  app.get('/metrics', hidden, async (_request, reply) => reply.type(metrics.contentType).send(await metrics.metrics()));
}

/** Times every request by route and status; the path's values stay out of the labels. */
export function countRequests(app: FastifyInstance, registry: Registry): void {
  const duration = new Histogram({
    name: 'hoodcloud_http_request_duration_seconds',
    help: 'Time to answer an HTTP request.',
    labelNames: ['method', 'route', 'status'],
    buckets: [0.005, 0.02, 0.1, 0.5, 2, 10],
    registers: [registry],
  });
  app.addHook('onResponse', async (request, reply) => {
    const route = request.routeOptions.url ?? 'unknown';
    duration.observe({ method: request.method, route, status: reply.statusCode }, reply.elapsedTime / 1000);
  });
}
