import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createPlainServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { createServer, type RequestOptions, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { ForwardProxy } from '@hoodcloud/testkit/forward-proxy';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { proxiedFetch } from './proxied-fetch.ts';
import { startRequest } from './proxied-request.ts';
import { proxyFor } from './proxy-settings.ts';

describe('the choice of a proxy', () => {
  const chosen = (url: string, env: NodeJS.ProcessEnv) => proxyFor(new URL(url), env)?.origin ?? 'direct';

  it.each([
    ['https://a.test', { HTTPS_PROXY: 'http://upper:1' }, 'http://upper:1'],
    ['https://a.test', { HTTPS_PROXY: 'http://upper:1', https_proxy: 'lower:2' }, 'http://lower:2'],
    ['https://a.test', { HTTP_PROXY: 'http://plain:1', https_proxy: '' }, 'direct'],
    ['http://a.test', { HTTP_PROXY: 'https://plain:1', HTTPS_PROXY: 'http://other:1' }, 'https://plain:1'],
    ['http://localhost:8080', { http_proxy: 'p:1' }, 'direct'],
    ['https://[::1]', { https_proxy: 'p:1' }, 'direct'],
    ['https://127.a.test', { https_proxy: 'p:1' }, 'http://p:1'],
  ])('for %s with %o is %s', (url, env, expected) => {
    expect(chosen(url, env)).toBe(expected);
  });

  it.each([
    ['*', ['a.test', '192.0.2.1'], []],
    ['x.test, A.test', ['a.test', 'b.a.test', 'a.test.'], ['ba.test', 'a.test.evil']],
    ['.a.test *.b.test', ['a.test', 'x.a.test', 'x.b.test'], ['c.test']],
    ['a.test:443,b.test:8443', ['a.test', 'b.test:8443'], ['a.test:8443', 'b.test']],
    ['192.0.2.0/25,198.51.100.7:443,2.200', ['192.0.2.127', '198.51.100.7'], ['192.0.2.200', '198.51.100.70']],
    ['2001:db8::/64,[2001:db8:1::1]:443', ['[2001:db8::5]', '[2001:db8:1:0::1]'], ['[2001:db8:1::2]']],
    [',,192.0.2.0/99,192.0.2.0/', [], ['a.test', '192.0.2.1']],
  ])('follows NO_PROXY=%s', (NO_PROXY, direct, proxied) => {
    const isDirect = (host: string) => chosen(`https://${host}`, { HTTPS_PROXY: 'p:1', NO_PROXY }) === 'direct';
    expect([...direct, ...proxied].filter(isDirect)).toEqual(direct);
  });
});

describe('a request through a proxy', () => {
  let proxy: ForwardProxy;
  let server: Server;
  let port: number;
  let pem: string;
  beforeAll(async () => {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-'];
    const names = ['-subj', '/CN=test', '-addext', 'subjectAltName=DNS:releases.test,IP:127.0.0.1'];
    pem = execFileSync('openssl', ['req', '-x509', ...key, ...names], { stdio: 'pipe' }).toString();
    server = createServer({ key: pem, cert: pem }, (_, response) => response.end('release'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    port = (server.address() as AddressInfo).port;
  });
  beforeEach(async () => {
    proxy = await ForwardProxy.listen();
  });
  afterEach(() => proxy.close());
  afterAll(() => {
    server.close();
  });

  async function get(host: string, options: RequestOptions = {}): Promise<string> {
    const request = await startRequest(
      new URL(`https://${host}:${port}/`),
      { ca: pem, ...options },
      new URL(proxy.url),
    );
    return once(request.end(), 'response').then(([response]) => text(response), networkErrorText);
  }

  it("is tunnelled, and checks the certificate against the URL's name or address", async () => {
    expect([await get('releases.test'), await get('127.0.0.1')]).toEqual(['release', 'release']);
    expect(proxy.requests[0]?.line).toBe(`CONNECT releases.test:${port}`);
    expect(await get('other.test')).toMatch(/does not match certificate/);
  });

  it('ends by its timeout or signal if the proxy never answers', async () => {
    proxy.answer = 'never';
    expect(await get('releases.test', { timeout: 20 })).toMatch(/the proxy .* did not answer/);
    expect(await get('releases.test', { signal: AbortSignal.timeout(20) })).toMatch(/aborted/);
  });

  it.each(['direct', 'proxied'])('by fetch stays on HTTP/1.1 when it is %s', async (route) => {
    const both = createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (request, response) =>
      response.end(request.httpVersion),
    );
    await once(both.listen(0, '127.0.0.1'), 'listening');
    const trusted = getCACertificates();
    setDefaultCACertificates([pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'))]);
    onTestFinished(() => {
      setDefaultCACertificates(trusted);
      both.close();
    });
    const [env, host] = route === 'direct' ? [{}, '127.0.0.1'] : [{ HTTPS_PROXY: proxy.url }, 'releases.test'];
    const response = await proxiedFetch(env)(`https://${host}:${(both.address() as AddressInfo).port}/`);
    expect(await response.text()).toBe('1.1');
  });

  it('by fetch is routed again at each redirect', async () => {
    const plain = createPlainServer(({ url }, response) =>
      url === '/first'
        ? response.writeHead(302, { location: `http://127.0.0.1:${plainPort}/` }).end()
        : response.end('release'),
    );
    await once(plain.listen(0, '127.0.0.1'), 'listening');
    const plainPort = (plain.address() as AddressInfo).port;
    const viaProxy = proxiedFetch({ HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url });
    const body = await viaProxy(`http://releases.test:${plainPort}/first`).then((response) => response.text());
    plain.close().closeAllConnections();
    expect(body).toBe('release');
    expect(await viaProxy(`https://releases.test:${port}/`).catch(networkErrorText)).toMatch(/self-signed/);
    proxy.answer = 403;
    expect(await viaProxy(`https://other.test:${port}/`).catch(networkErrorText)).toMatch(/Proxy response \(403\)/);
    expect(proxy.requests.map(({ line }) => line)).toEqual([
      `GET http://releases.test:${plainPort}/first`,
      `CONNECT releases.test:${port}`,
      `CONNECT other.test:${port}`,
    ]);
  });
});

it('a failed connection names each address and its error', async () => {
  const closed = createPlainServer();
  await once(closed.listen(0, '127.0.0.1'), 'listening');
  const { port } = closed.address() as AddressInfo;
  await new Promise((done) => closed.close(done));
  const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
  const request = await startRequest(
    new URL(`http://two.test:${port}`),
    { lookup: (_, __, done) => done(null, addresses) },
    null,
  );
  const [error] = await once(request.end(), 'error');
  expect(networkErrorText(error)).toMatch(
    new RegExp(`^connect E\\w+ 127.0.0.1:${port}; connect E\\w+ 127.0.0.2:${port}$`),
  );
});
