import type { jsonSchemaTransformObject } from 'fastify-type-provider-zod';
import type { OpenAPIV3_1 } from 'openapi-types';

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

/** Adds shared descriptions to the document and removes unreferenced schemas. */
export function polished(document: Document): Document {
  const shared = document as OpenAPIV3_1.Document;
  for (const item of Object.values(shared.paths ?? {})) {
    for (const method of ['get', 'post', 'put', 'delete'] as const) {
      const operation = item?.[method];
      if (operation) describe(operation);
      if (operation) relaxBody(operation, shared);
    }
  }
  dropUnused(shared);
  return document;
}

function describe(operation: OpenAPIV3_1.OperationObject): void {
  operation.summary ??= sentence(operation.operationId ?? '');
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

/** `listRolloutNodes` → `List rollout nodes`. */
function sentence(operationId: string): string {
  const words = operationId.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** The generator lists each schema once as input and once as output, needed or not. */
function dropUnused(document: OpenAPIV3_1.Document): void {
  const schemas = document.components?.schemas;
  if (!schemas) return;
  for (let dropped = -1; dropped !== 0; ) {
    const text = JSON.stringify(document);
    const unused = Object.keys(schemas).filter((name) => !text.includes(`"#/components/schemas/${name}"`));
    for (const name of unused) delete schemas[name];
    dropped = unused.length;
  }
}
