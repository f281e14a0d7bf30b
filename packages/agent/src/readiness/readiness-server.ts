import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { ReadinessConfig } from '../config/node-fields.ts';

/** The port is open to the network, and its clients must not use up the descriptors that an upgrade needs. */
const MOST_CONNECTIONS = 256;
const REQUEST_MS = 5_000;

/**
 * Answers load balancers from memory, so that no request reaches the node or the disk.
 * @param whyNot why the node should get no traffic, in one line; null if it should
 * @throws Error if the address cannot be used
 */
export async function listenForChecks(
  { port, address }: ReadinessConfig,
  whyNot: () => string | null,
): Promise<Server> {
  const limits = { headersTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
  const server = createServer({ ...limits, requireHostHeader: false }, ({ url = '', socket }, response) => {
    const [path] = url.split('?');
    const why = whyNot();
    // HAProxy's agent check wants a bare line. Its words `drain` and `ready` would let sticky sessions through, and
    // would overrule a drain that an operator has set.
    if (path === '/agent-check') return void socket.end(why === null ? 'up\n' : `down #${why}\n`);
    const headers = { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store', connection: 'close' };
    if (path !== '/ready') response.writeHead(404, headers).end('not found: check /ready\n');
    else if (why === null) response.writeHead(200, headers).end('ready\n');
    else response.writeHead(503, headers).end(`not ready: ${why}\n`);
  });
  server.maxConnections = MOST_CONNECTIONS;
  server.setTimeout(REQUEST_MS);
  await once(server.listen({ port, ...(address !== null && { host: address }) }), 'listening');
  return server.unref();
}
