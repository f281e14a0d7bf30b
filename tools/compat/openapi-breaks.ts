import { compareEntries, lostValues } from './differences.ts';
import { type Comparison, resolve, type Schema, schemaBreaks } from './schema-breaks.ts';

type Content = Record<string, { schema?: Schema }>;

interface Parameter {
  name: string;
  in: string;
  required?: boolean;
  schema: Schema;
}

interface Response {
  $ref?: string;
  content?: Content;
  headers?: Record<string, unknown>;
}

interface Operation {
  operationId?: string;
  parameters?: Parameter[];
  requestBody?: { required?: boolean; content: Content };
  responses: Record<string, Response>;
  security?: Record<string, string[]>[];
}

export interface OpenApiDocument {
  paths: Record<string, Record<string, Operation>>;
  components: { securitySchemes?: Record<string, { description?: string }> };
}

/** Changes that break a client of `before`. */
export function openApiBreaks(before: OpenApiDocument, after: OpenApiDocument): string[] {
  const input: Comparison = { direction: 'input', before, after };
  const output: Comparison = { direction: 'output', before, after };
  return [
    ...compareEntries(operationsOf(before), operationsOf(after), String, (old, current, name) => [
      ...lostValues(old.operationId, current.operationId, `${name}: operationId`),
      ...securityBreaks(old, current, name),
      ...parameterBreaks(old, current, name, input),
      ...(current.requestBody?.required && !old.requestBody?.required ? [`${name}: a body is now required`] : []),
      ...contentBreaks(old.requestBody?.content, current.requestBody?.content, `${name}: body`, input),
      ...responseBreaks(old, current, name, output),
    ]),
    ...compareEntries(
      before.components.securitySchemes,
      after.components.securitySchemes,
      (scheme) => `security scheme ${scheme}`,
      ({ description: _, ...old }, current, name) => lostValues(old, current, name),
    ),
  ];
}

function operationsOf({ paths }: OpenApiDocument): Record<string, Operation> {
  return Object.fromEntries(
    Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, operation]),
    ),
  );
}

function securityBreaks(before: Operation, after: Operation, name: string): string[] {
  const accepted = (after.security ?? []).map((way) => JSON.stringify(way));
  if (accepted.length === 0) return [];
  if (!before.security?.length) return [`${name} now needs credentials`];
  const refused = before.security.map((way) => JSON.stringify(way)).filter((way) => !accepted.includes(way));
  return refused.map((way) => `${name} no longer accepts the credentials ${way}`);
}

function parameterBreaks(before: Operation, after: Operation, name: string, how: Comparison): string[] {
  const asSchema = ({ parameters = [] }: Operation): Schema => ({
    type: 'object',
    properties: Object.fromEntries(parameters.map((it) => [`${it.in}.${it.name}`, it.schema])),
    required: parameters.filter((it) => it.required).map((it) => `${it.in}.${it.name}`),
  });
  return schemaBreaks(asSchema(before), asSchema(after), `${name}: parameters`, how);
}

function responseBreaks(before: Operation, after: Operation, operation: string, how: Comparison): string[] {
  const statusName = (status: string) => `${operation}: response ${status}`;
  return compareEntries(before.responses, after.responses, statusName, (oldRef, currentRef, name) => {
    const [old, current] = [resolve(oldRef, how.before), resolve(currentRef, how.after)];
    return [
      ...compareEntries(
        old.headers,
        current.headers,
        (header) => `${name} header ${header}`,
        () => [],
      ),
      ...contentBreaks(old.content, current.content, name, how),
    ];
  });
}

function contentBreaks(
  before: Content | undefined,
  after: Content | undefined,
  name: string,
  how: Comparison,
): string[] {
  return compareEntries(
    before,
    after,
    (mediaType) => `${name} as ${mediaType}`,
    (old, current) => schemaBreaks(old.schema ?? {}, current.schema ?? {}, name, how),
  );
}
