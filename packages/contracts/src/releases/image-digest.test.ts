import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { pinImage } from './image-digest.ts';

const platform = (architecture: string) => ({ platform: { os: 'linux', architecture } });
const INDEX = JSON.stringify({ schemaVersion: 2, manifests: [platform('amd64'), platform('arm64')] }, null, 3);
const DIGEST = `sha256:${createHash('sha256').update(INDEX).digest('hex')}`;

let registry: string;
let failing: { path: string; status: number } | undefined;
const requests: string[] = [];
beforeEach(() => {
  failing = undefined;
  requests.length = 0;
});
// Like Docker Hub, it wants a token even for public images.
const server = createServer(({ url = '', method, headers }, response) => {
  requests.push(`${method} ${url}`);
  if (failing && url.startsWith(failing.path)) response.writeHead(failing.status, { 'retry-after': '3600' }).end();
  else if (url.startsWith('/token')) {
    response.end(JSON.stringify({ token: url.endsWith('scope=repository%3Aorg%2Fnode%3Apull') ? 'pull' : 'none' }));
  } else if (headers.authorization !== 'Bearer pull') {
    response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${registry}/token",service="test"` }).end();
  } else if (url === '/v2/org/node/manifests/v2' && headers.accept?.includes('image.index'))
    response.writeHead(200, { 'docker-content-digest': DIGEST }).end(INDEX);
  else response.writeHead(404).end();
});
beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  registry = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close().closeAllConnections());

const newNetwork = () => ({ fetch, signal: new AbortController().signal });
const pin = (image: string, network = newNetwork()) =>
  pinImage(network, `${registry}/${image}`, {
    defaultTag: 'v2',
    plainHttp: true,
  });

it.each(['org/node:v2', 'org/node'])('resolves %s to the digest of its index', async (image) => {
  const platforms = ['linux/amd64', 'linux/arm64'];
  expect(await pin(image)).toEqual({ reference: `${registry}/org/node@${DIGEST}`, digest: DIGEST, platforms });
});

it('keeps a given digest without asking the registry', async () => {
  expect((await pin(`org/private:v2@${DIGEST}`)).reference).toBe(`${registry}/org/private@${DIGEST}`);
});

it.each([
  ['org/node:v3', 'has no image org/node:v3'],
  ['org/private:v2', 'is private or does not exist'],
  ['org/node@sha256:12', 'is not an image'],
])('refuses %s', async (image, message) => {
  await expect(pin(image)).rejects.toThrow(message);
});

it.each(['org/node:v2', 'org/node:v3'])('polls %s without a further pull', async (image) => {
  const network = newNetwork();
  const first = await pin(image, network).catch(String);
  requests.length = 0;
  expect(await pin(image, network).catch(String)).toEqual(first);
  expect(requests.map((one) => one.slice(0, 8))).toEqual(['HEAD /v2', 'GET /tok', 'HEAD /v2']);
});

it.each(['/v2', '/token'])('says until when %s is rate limited, and waits', async (path) => {
  failing = { path, status: 429 };
  const network = newNetwork();
  const { retryAt } = await pin('org/node', network).catch((error) => error);
  expect(retryAt).toBeGreaterThan(Date.now() + 3_000_000);
  requests.length = 0;
  await expect(pin('org/node:v3', network)).rejects.toThrow('rate limited until');
  expect(requests).toEqual([]);
});

it.each(['/v2', '/token'])('does not take an outage of %s for a private image', async (path) => {
  failing = { path, status: 503 };
  await expect(pin('org/node')).rejects.toMatchObject({ code: 'unreachable' });
});

it('has a code for a registry without TLS', async () => {
  const pinned = pinImage(newNetwork(), `${registry}/org/node`, { defaultTag: 'v2', plainHttp: false });
  await expect(pinned).rejects.toMatchObject({ code: 'no_tls' });
});
