import type { FastifyInstance } from 'fastify';

/**
 * Looks up the methods of a path, for a 405 response with `Allow` (RFC 9110) instead of a misleading 404. A static
 * route takes precedence: `/rollouts/plan` does not match `/rollouts/:id`.
 */
export function allowedMethods(app: FastifyInstance): (path: string) => string[] {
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
