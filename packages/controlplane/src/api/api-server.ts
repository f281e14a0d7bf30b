import type { IncomingMessage } from 'node:http';
import { PROBLEM_CONTENT_TYPE } from '@hoodcloud/contracts/http/problem';
import { maskUrlSecrets, maskUrlSecretsIn } from '@hoodcloud/domain/release/masked-urls';
import type { FastifyInstance } from 'fastify';
import Fastify, { type FastifyReply, type FastifyRequest } from 'fastify';
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import type { Registry } from 'prom-client';
import { type Authenticator, dualAuthMiddleware } from '../auth/dual-auth-middleware.ts';
import type { Feature, Logger } from '../feature/feature.ts';
import { ProblemError } from '../http/problem-error.ts';
import { demandScopes } from '../http/route.ts';
import { dashboardPages, type SignInSource } from './dashboard-pages.ts';
import { registerOpenApi } from './openapi.ts';
import { countRequests, operationsRoutes } from './operations-routes.ts';
import { limitRates, refuseUnderPressure } from './rate-limits.ts';
import { toProblem } from './to-problem.ts';

/** The connection is closed if a rejected body is larger than this. */
const MOST_BYTES = 64 * 1024 * 1024;
const MOST_MS = 10_000;

/** Values that clients read and write back. Masking them would lose data. */
const OWN_DATA = ['variables', 'labels', 'spec'];

/** Well above any real request: a rollout that lists 25,000 nodes is 1 MB. */
const BODY_LIMIT = 4 * 1024 * 1024;

export interface ApiServerOptions {
  readonly features: readonly Pick<Feature, 'name' | 'routes'>[];
  readonly authenticators: readonly Authenticator[];
  readonly log: Logger;
  readonly metrics: Registry;
  /** Why requests can't be served now, e.g. the database's error; null when they can. */
  readonly notReady: () => Promise<string | null>;
  readonly bodyLimit?: number;
  /** Rate limit for each key or user. Unlimited by default. */
  readonly requestsPerMinute?: number;
  /** The directory of the built dashboard. If omitted, the dashboard is not served. */
  readonly dashboardFolder?: string;
  /** OpenID Connect sign-in for the dashboard. If omitted, users sign in with an API key. */
  readonly signIn?: SignInSource;
}

/** Creates the HTTP server: authenticated routes under `/api/v1`, OpenAPI, health, metrics and the dashboard. */
export async function createApiServer(options: ApiServerOptions): Promise<FastifyInstance> {
  const app = Fastify({
    logger: false,
    bodyLimit: options.bodyLimit ?? BODY_LIMIT,
    genReqId: () => crypto.randomUUID(),
    requestIdHeader: false,
    forceCloseConnections: true,
    // Longer than any URL that Node accepts. Schemas limit parameters, because the router's 414 is not a problem
    // document.
    routerOptions: { maxParamLength: 65_536 },
  });
  app.setValidatorCompiler(validatorCompiler);
  app.setSerializerCompiler(serializerCompiler);
  acceptEmptyJson(app);
  const methodsOf = allowedMethods(app);
  app.setNotFoundHandler((request, reply) => sendNotFound(request, reply, methodsOf));
  app.setErrorHandler((error, request, reply) =>
    // An unknown path takes precedence over any other error in the request.
    request.is404 ? sendNotFound(request, reply, methodsOf) : sendProblem(error, request, reply, options.log),
  );
  countRequests(app, options.metrics);
  await registerOpenApi(app);
  operationsRoutes(app, options);
  if (options.dashboardFolder !== undefined) await dashboardPages(app, options.dashboardFolder, options.signIn);
  await app.register(
    async (api) => {
      demandScopes(api);
      maskResponseUrls(api);
      await refuseUnderPressure(api);
      api.addHook('onRequest', dualAuthMiddleware(options.authenticators));
      if (options.requestsPerMinute !== undefined) await limitRates(api, options.requestsPerMinute);
      api.addHook('onRequest', async (request, reply) => {
        const methods = methodsOf(pathOf(request));
        if (methods.length > 0 && !methods.includes(request.method)) return reply.callNotFound();
      });
      // Many actions have no required fields, so treat a missing body as {}.
      api.addHook('preValidation', async (request) => {
        if (request.method === 'POST' && request.body === undefined) request.body = {};
      });
      for (const feature of options.features) feature.routes?.(api);
    },
    { prefix: '/api/v1' },
  );
  return app;
}

function pathOf({ url }: FastifyRequest): string {
  return url.split('?', 1)[0] ?? '';
}

/** 405 where the path has other methods, else 404. */
function sendNotFound(
  request: FastifyRequest,
  reply: FastifyReply,
  methodsOf: (path: string) => readonly string[],
): FastifyReply {
  const methods = methodsOf(pathOf(request));
  if (methods.length > 0) reply.header('allow', methods.join(', '));
  const [status, code] = methods.length > 0 ? [405, 'method_not_allowed'] : [404, 'not_found'];
  const problem = toProblem(new ProblemError(status, code, `There is no ${request.method} ${request.url}.`));
  return reply.code(status).type(PROBLEM_CONTENT_TYPE).send(JSON.stringify(problem));
}

/** Treats an empty body with a JSON content type as missing, not as invalid JSON. */
function acceptEmptyJson(app: FastifyInstance): void {
  const parse = app.getDefaultJsonParser('error', 'error');
  app.removeContentTypeParser('application/json');
  app.addContentTypeParser('application/json', { parseAs: 'string' }, (request, body, done) => {
    if (body.length === 0) done(null, undefined);
    else parse(request, body as string, done);
  });
}

async function sendProblem(
  error: unknown,
  request: FastifyRequest,
  reply: FastifyReply,
  log: Logger,
): Promise<FastifyReply> {
  const problem = { ...toProblem(error), instance: `urn:uuid:${request.id}` };
  const context = { request_id: request.id, method: request.method, url: request.routeOptions.url, code: problem.code };
  if (problem.status >= 500) log.error({ ...context, err: error }, 'request failed');
  // Fastify asks for the connection to be closed with the rest of the body unread
  if (problem.status === 413 && (await drainRefusedBody(request.raw))) reply.removeHeader('connection');
  // Serialized here, because a route's response schemas do not describe errors.
  return reply.code(problem.status).type(PROBLEM_CONTENT_TYPE).serializer(JSON.stringify).send(problem);
}

/**
 * Looks up the methods of a path, for a 405 response with `Allow` (RFC 9110) instead of a misleading 404. A static
 * route takes precedence: `/rollouts/plan` does not match `/rollouts/:id`.
 */
function allowedMethods(app: FastifyInstance): (path: string) => string[] {
  const routes: { readonly url: string; readonly path: RegExp; readonly methods: readonly string[] }[] = [];
  app.addHook('onRoute', ({ url, method }) => {
    const path = new RegExp(`^${url.replaceAll(/:\w+/g, '[^/]+')}$`);
    routes.push({ url, path, methods: Array.isArray(method) ? method : [method] });
  });
  return (path) => {
    const named = routes.filter(({ url }) => url === path);
    const fitting = named.length > 0 ? named : routes.filter((route) => route.path.test(path));
    return [...new Set(fitting.flatMap(({ methods }) => methods))].sort();
  };
}

/** Masks passwords and tokens in the URLs of every JSON response, so that no route can show one to a `read` key. */
function maskResponseUrls(api: FastifyInstance): void {
  api.addHook('onSend', async (_request, reply, payload) => {
    if (typeof payload !== 'string' || !String(reply.getHeader('content-type')).includes('json')) return payload;
    // Nearly every response has nothing to mask, and is not parsed again.
    if (maskUrlSecrets(payload) === payload) return payload;
    return JSON.stringify(maskUrlSecretsIn(JSON.parse(payload), OWN_DATA));
  });
}

/**
 * Reads and discards the rest of a rejected body. Closing the connection immediately would fail the client's write
 * (EPIPE) before it reads the error response.
 * @returns whether the body ended within 64 MB and 10 s; if not, the connection must be closed
 */
function drainRefusedBody(request: IncomingMessage): Promise<boolean> {
  if (request.readableEnded) return Promise.resolve(true);
  return new Promise((resolve) => {
    let received = 0;
    const done = (whole: boolean) => () => {
      clearTimeout(late);
      request.off('data', count).off('end', ended).off('close', cut).pause();
      resolve(whole);
    };
    const count = (chunk: Buffer) => {
      received += chunk.length;
      if (received > MOST_BYTES) cut();
    };
    const ended = done(true);
    const cut = done(false);
    const late = setTimeout(cut, MOST_MS);
    request.on('data', count).on('end', ended).on('close', cut).resume();
  });
}
