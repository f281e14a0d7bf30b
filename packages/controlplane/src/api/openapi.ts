import swagger from '@fastify/swagger';
import type { FastifyInstance } from 'fastify';
import { jsonSchemaTransform, jsonSchemaTransformObject } from 'fastify-type-provider-zod';
import type { OpenAPIV3_1 } from 'openapi-types';
import { addProblems, problemResponses } from './openapi-problems.ts';

type Document = ReturnType<typeof jsonSchemaTransformObject>;

const ANSWERS: Readonly<Record<string, string>> = {
  '200': 'Success. For a dry run, the result that the request would have had.',
  '201': 'Created.',
  '202': 'Accepted. The request is processed asynchronously.',
};

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  dry_run: 'Run all checks and return the result without changing anything.',
  'idempotency-key':
    'Makes retries safe. For one day, repeating the request with the same key returns the first response and has no further effect. Using the key for a different request fails with 422.',
  'if-match': 'The ETag from an earlier read. The request fails with 412 if the resource has changed since.',
  cursor: 'The `next_cursor` of the previous page.',
  limit: 'Maximum number of items to return.',
};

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
    transformObject: (document) => polished(jsonSchemaTransformObject(document)),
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

type Transformed = ReturnType<typeof jsonSchemaTransform>;

/** Each operation names the scope it needs, for both kinds of credentials (OpenAPI 3.1 allows roles for any scheme). */
function withScope(transformed: Transformed, scope: string | undefined): Transformed {
  if (scope === undefined) return transformed;
  const schema = { ...transformed.schema, security: [{ bearer: [scope] }, { apiKey: [scope] }], 'x-scope': scope };
  return { ...transformed, schema };
}

/** A streamed body has no schema that Fastify could validate, so it is only documented. */
function withFile(transformed: Transformed, takesFile: boolean | undefined): Transformed {
  if (!takesFile) return transformed;
  const body = { type: 'string', format: 'binary', description: 'The content of the file.' };
  return { ...transformed, schema: { ...transformed.schema, consumes: ['application/octet-stream'], body } };
}

/** Adds error responses and shared descriptions to the document and removes unreferenced schemas. */
function polished(document: Document): Document {
  const shared = document as OpenAPIV3_1.Document;
  shared.components = { ...shared.components, responses: problemResponses() };
  for (const item of Object.values(shared.paths ?? {})) {
    for (const method of ['get', 'post', 'put', 'delete'] as const) {
      const operation = item?.[method];
      if (!operation) continue;
      addProblems(operation, method);
      describe(operation);
      relaxBody(operation, shared);
    }
  }
  dropUnused(shared);
  return document;
}

function describe(operation: OpenAPIV3_1.OperationObject): void {
  for (const parameter of operation.parameters ?? []) {
    const text = 'name' in parameter ? DESCRIPTIONS[parameter.name] : undefined;
    if ('name' in parameter && text !== undefined) parameter.description ??= text;
  }
  for (const [status, response] of Object.entries(operation.responses ?? {})) {
    const text = ANSWERS[status];
    if ('description' in response && text !== undefined) response.description = text;
  }
}

/** A missing body is treated as `{}`, so a body without required fields is optional. */
function relaxBody({ requestBody }: OpenAPIV3_1.OperationObject, document: OpenAPIV3_1.Document): void {
  if (!requestBody || '$ref' in requestBody) return;
  const given = requestBody.content['application/json']?.schema;
  const name = given && '$ref' in given ? given.$ref.split('/').at(-1) : undefined;
  const schema = name === undefined ? given : document.components?.schemas?.[name];
  if (schema && !('$ref' in schema) && (schema.required ?? []).length === 0) requestBody.required = false;
}

/** The generator lists each schema once as input and once as output, needed or not. */
function dropUnused(document: OpenAPIV3_1.Document): void {
  const schemas = document.components?.schemas;
  if (!schemas) return;
  for (let dropped = -1; dropped !== 0;) {
    const text = JSON.stringify(document);
    const unused = Object.keys(schemas).filter((name) => !text.includes(`"#/components/schemas/${name}"`));
    for (const name of unused) delete schemas[name];
    dropped = unused.length;
  }
}
