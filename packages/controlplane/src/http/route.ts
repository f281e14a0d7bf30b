import type { Scope } from '@hoodcloud/contracts/http/scopes';
import type {
  FastifyInstance,
  FastifyReply,
  FastifyRequest,
  FastifySchema,
  RouteOptions,
  RouteShorthandOptions,
} from 'fastify';
import type { z } from 'zod';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The scope that a caller needs. Every route under `/api/v1` must declare one. */
    scope?: Scope;
    /** Also accepts a key with the scope `calendar` in the query parameter `key`. */
    takesCalendarKey?: boolean;
    /** The body is a file, which the handler streams. */
    takesFile?: boolean;
  }
}

type RequestOf<Params, Query, Body> = FastifyRequest<{
  Params: z.output<Params>;
  Querystring: z.output<Query>;
  Body: z.output<Body>;
}>;

/** A response that is not JSON has no zod schema, and its handler sends it through the reply. */
type AnswerOf<Schema> = Schema extends z.ZodType ? z.output<Schema> : unknown;

/** An operation as OpenAPI shows it, with who may call it and what it does. */
interface Operation<Params, Query, Body, Responses> extends FastifySchema {
  readonly scope: Scope;
  readonly operationId: string;
  readonly summary: string;
  readonly params?: Params;
  readonly querystring?: Query;
  readonly body?: Body;
  readonly response: Responses;
  readonly options?: RouteShorthandOptions;
  readonly handler: NoInfer<
    (
      request: RequestOf<Params, Query, Body>,
      reply: FastifyReply,
    ) => Promise<AnswerOf<Responses[keyof Responses]> | FastifyReply>
  >;
}

/** An operation is tagged with the first segment of its path, unless this table or the operation says otherwise. */
const TAGS: Readonly<Record<string, string>> = {
  'rollout-plans': 'rollouts',
  'upcoming-upgrades': 'upcoming',
  'api-keys': 'access',
  'scope-grants': 'access',
  'enrollment-tokens': 'nodes',
};

/** Adds an operation, whose handler gets the types of its zod schemas. */
export function route<Params, Query, Body, Responses>(
  api: FastifyInstance,
  method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE',
  url: string,
  { scope, options, handler, ...schema }: Operation<Params, Query, Body, Responses>,
): void {
  const [, resource = ''] = url.split('/');
  api.route({
    ...options,
    method,
    url,
    schema: { tags: [TAGS[resource] ?? resource], ...schema },
    config: { ...options?.config, scope },
    handler: handler as RouteOptions['handler'],
  });
}

/** Fails startup if a route declares no scope. */
export function demandScopes(api: FastifyInstance): void {
  api.addHook('onRoute', ({ method, url, config }: RouteOptions) => {
    if (!config?.scope) {
      throw new Error(`${method} ${url} states no scope: add it with route()`);
    }
  });
}
