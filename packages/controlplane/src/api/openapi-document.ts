import { Registry } from 'prom-client';
import type { Feature } from '../feature/feature.ts';
import { processLog } from '../telemetry/process-log.ts';
import { createApiServer } from './api-server.ts';

/** Generates the OpenAPI document of the features' routes without listening on a port or querying a database. */
export async function openApiDocument(features: readonly Pick<Feature, 'name' | 'routes'>[]): Promise<string> {
  const silent = processLog('silent', {});
  const app = await createApiServer({
    features,
    authenticators: [],
    log: silent,
    metrics: new Registry(),
    notReady: async () => null,
  });
  await app.ready();
  const { body } = await app.inject({ url: '/openapi.json' });
  await app.close();
  return `${JSON.stringify(JSON.parse(body), null, 2)}\n`;
}
