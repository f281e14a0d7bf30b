import type { Scope } from '@hoodcloud/contracts/http/scopes';
import type { FastifyInstance, RouteOptions } from 'fastify';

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

/** Part of a route's options: `...needs('operate')`. */
export function needs(scope: Scope): { readonly config: { readonly scope: Scope } } {
  return { config: { scope } };
}

/** Fails startup if a route declares no scope. */
export function demandScopes(api: FastifyInstance): void {
  api.addHook('onRoute', ({ method, url, config }: RouteOptions) => {
    if (!config?.scope) {
      throw new Error(`${method} ${url} states no scope: add ...needs('read' | 'operate' | 'admin') to its options`);
    }
  });
}
