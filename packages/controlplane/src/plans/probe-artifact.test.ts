import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { probeArtifactByHead } from './probe-artifact.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});
async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('reaches a private release that redirects to a presigned URL, without passing its credential on', async () => {
  const storage = await serve(({ method, headers }, response) => {
    const allowed = method === 'GET' && headers.range === 'bytes=0-0' && !headers['x-key'] && !headers.authorization;
    response.writeHead(allowed ? 206 : 403, { 'content-range': 'bytes 0-0/12345' }).end('x');
  });
  const origin = await serve(({ headers }, response) => {
    const known = headers['x-key'] === 'SECRET' || headers.authorization === `Basic ${btoa('ann:p@ss')}`;
    response.writeHead(known ? 302 : 401, { location: `${storage}/blob?sig=S` }).end();
  });
  const find = async (url: string) =>
    url.startsWith(`${origin}/`) ? { urlPrefix: origin, header: 'x-key', value: 'SECRET' } : null;
  const reachable = { state: 'reachable', size_bytes: 12345, remark: null };
  expect(await probeArtifactByHead(20_000, find)(`${origin}/node`)).toEqual(reachable);
  expect(await probeArtifactByHead(20_000)(`${origin.replace('//', '//ann:p%40ss@')}/node`)).toEqual(reachable);
  expect((await probeArtifactByHead(20_000)(`${origin}/node`)).remark).toMatch(/401: only hosts with a credential/);
});

it('does not predict a failure from a rate limit', async () => {
  const origin = await serve((_, response) => response.writeHead(403, { 'retry-after': '8' }).end());
  expect((await probeArtifactByHead(20_000)(`${origin}/node`)).remark).toMatch(/403: .* waits and tries again/);
});
