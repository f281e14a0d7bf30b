import swagger from '@fastify/swagger';
import type { FastifyInstance } from 'fastify';
import { jsonSchemaTransform, jsonSchemaTransformObject } from 'fastify-type-provider-zod';
import { polished } from './openapi-polish.ts';
import { withProblems } from './openapi-problems.ts';

/** Collects every route's schema into one OpenAPI document, served at `/openapi.json`. */
export async function registerOpenApi(app: FastifyInstance): Promise<void> {
  await app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'hoodcloud rollout',
        description: 'Upgrades fleets of blockchain nodes in place. Errors are RFC 9457 problems with a stable `code`.',
        version: 'v1',
        license: { name: 'Apache-2.0', identifier: 'Apache-2.0' } as { name: string },
      },
      servers: [{ url: '/' }],
      tags: TAGS,
      components: {
        securitySchemes: {
          bearer: {
            type: 'http',
            scheme: 'bearer',
            description: 'An API key `hc_<id>.<secret>`, or a JWT of the configured issuer.',
          },
          apiKey: { type: 'apiKey', in: 'header', name: 'X-API-Key', description: 'An API key `hc_<id>.<secret>`.' },
        },
      },
    },
    transform: (route) =>
      withScope(withFile(jsonSchemaTransform(route), route.route.config?.takesFile), route.route.config?.scope),
    transformObject: (document) => polished(withProblems(jsonSchemaTransformObject(document))),
  });
  app.get('/openapi.json', { schema: { hide: true } }, async (_request, reply) =>
    reply.type('application/json').send(JSON.stringify(app.swagger())),
  );
}

const TAGS = [
  { name: 'rollouts', description: 'Upgrades of one binary across the nodes of a chain.' },
  { name: 'rollout-groups', description: 'Coordinated upgrades of several binaries of a chain.' },
  { name: 'policies', description: 'Rules that restrict when and how nodes may be upgraded.' },
  { name: 'chains', description: 'Chain profiles and upgrade manifests from the config directory.' },
  { name: 'upcoming', description: 'Upgrades that are announced or scheduled, and the sources that announce them.' },
  { name: 'uploads', description: 'Binaries that operators built, which the control plane serves to agents.' },
  { name: 'nodes', description: 'Hosts, what they run, and how their agents join.' },
  { name: 'overview', description: 'The whole installation at a glance.' },
  { name: 'approvals', description: 'Work that is waiting for an operator.' },
  { name: 'incidents', description: 'Problems that an operator must resolve.' },
  { name: 'events', description: 'The event history and audit log, as pages or as server-sent events.' },
  { name: 'notifications', description: 'Notification channels and their deliveries.' },
  { name: 'access', description: 'API keys, scope grants and the identity of the caller.' },
];

/** Each operation names the scope it needs, for both kinds of credentials (OpenAPI 3.1 allows roles for any scheme). */
function withScope(
  transformed: ReturnType<typeof jsonSchemaTransform>,
  scope: string | undefined,
): ReturnType<typeof jsonSchemaTransform> {
  if (scope === undefined) return transformed;
  const schema = { ...transformed.schema, security: [{ bearer: [scope] }, { apiKey: [scope] }], 'x-scope': scope };
  return { ...transformed, schema };
}

/** A streamed body has no schema that Fastify could validate, so it is only documented. */
function withFile(
  transformed: ReturnType<typeof jsonSchemaTransform>,
  takesFile: boolean | undefined,
): ReturnType<typeof jsonSchemaTransform> {
  if (!takesFile) return transformed;
  const body = { type: 'string', format: 'binary', description: 'The content of the file.' };
  return { ...transformed, schema: { ...transformed.schema, consumes: ['application/octet-stream'], body } };
}
