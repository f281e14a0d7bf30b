import { once } from 'node:events';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import type { DownloadCredentialConfig } from '@hoodcloud/contracts/network/download-credentials';
import { CommandSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { ForwardProxy } from '@hoodcloud/testkit/forward-proxy';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { downloadSmallFile } from '../verified-download.ts';
import { CommandCredentials } from './command-credentials.ts';

let stateDir: string;
let token: { file: string };
const servers: Server[] = [];
beforeEach(async () => {
  stateDir = await mkdtemp(join(tmpdir(), 'hoodcloud-access-'));
  token = { file: join(stateDir, 'token') };
  await writeFile(token.file, '\uFEFFSECRET\r\n');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  for (const server of servers.splice(0)) server.close().closeAllConnections();
  await rm(stateDir, { recursive: true });
});

async function serve(answer: RequestListener = (_, response) => response.end('release')) {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(answer).on('request', ({ headers }) => seen.push(headers));
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { origin: `http://127.0.0.1:${port}`, port, seen };
}

/** The content, or the error. */
function get(url: string, ...configured: DownloadCredentialConfig[]): Promise<string> {
  return downloadSmallFile({
    url,
    allowHttpHosts: ['127.0.0.1', 'releases.test'],
    credentials: { configured, stateDir },
    signal: AbortSignal.timeout(20_000),
    backoff: { firstMs: 1, capMs: 1, fruitlessTries: 2 },
  }).then(String, (error) => `${error.code}: ${error.message}`);
}

describe('a credential', () => {
  it('is sent as a token, a password or a header, by the longest prefix, and nowhere else', async () => {
    const { origin, seen } = await serve();
    const configured = [
      { url_prefix: `${origin}/org`, token },
      { url_prefix: `${origin}/org/basic/`, username: 'ann', password: token },
      { url_prefix: `${origin}/gitlab`, header: 'PRIVATE-TOKEN', value: token },
    ];
    for (const path of ['org/a', 'org/basic/a', 'gitlab/a', 'org-other/a', 'org/%2e%2e/a']) {
      expect(await get(`${origin}/${path}`, ...configured)).toBe('release');
    }
    expect(seen.map((headers) => headers.authorization ?? headers['private-token'])).toEqual([
      'Bearer SECRET',
      `Basic ${btoa('ann:SECRET')}`,
      'SECRET',
      undefined,
      undefined,
    ]);
  });

  it('follows a redirect on its own server, but not to another origin', async () => {
    const storage = await serve();
    const { origin, seen } = await serve(({ url }, response) =>
      response.writeHead(302, { location: url === '/first' ? '/second' : `${storage.origin}/blob` }).end(),
    );
    await get(`${origin}/first`, { url_prefix: origin, token });
    await get(`${origin}/first`, { url_prefix: origin, header: 'x-key', value: token });
    await get(`${origin.replace('//', '//ann:SECRET@')}/first`);
    expect(seen.filter((headers) => headers.authorization ?? headers['x-key'])).toHaveLength(6);
    expect(storage.seen.map((headers) => headers.authorization ?? headers['x-key'])).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it('is named by its prefix or file in errors, and never shown', async () => {
    const { origin } = await serve(({ url }, response) =>
      response.writeHead(Number(url?.slice(1, 4)), { location: '/404?sig=SECRET' }).end(),
    );
    const entry = { url_prefix: origin, token };
    const inUrl = origin.replace('//', '//ann:SECRET@');
    const errors = [await get(`${origin}/401`), await get(`${origin}/401`, entry)];
    for (const status of [302, 404, 503]) errors.push(await get(`${inUrl}/${status}?token=SECRET`));
    await writeFile(token.file, 'SECRET\nSECRET');
    errors.push(await get(`${origin}/200`, entry));
    expect(errors.join()).not.toContain('SECRET');
    expect(errors[0]).toMatch(/^download_refused: .*download_credentials/);
    expect(errors[1]).toContain(`the credential for ${origin}`);
    expect(errors.at(-1)).toMatch(/^credential_unreadable: .*token is empty, or has several lines/);
  });

  it("from the control plane is private, yields to the host's own, and lasts as long as its command", async () => {
    const { origin, seen } = await serve();
    const kept = new CommandCredentials(stateDir);
    const downloadCredentials = [{ urlPrefix: origin, header: 'authorization', value: 'Bearer SENT' }];
    kept.keep(create(CommandSchema, { commandId: 'a/1', expiresInMs: 60_000, downloadCredentials }));
    kept.keep(create(CommandSchema, { commandId: 'expired', expiresInMs: 0, downloadCredentials }));
    const directory = join(stateDir, 'download-credentials');
    expect((await stat(directory)).mode & 0o077).toBe(0);
    await get(`${origin}/a`);
    await get(`${origin}/a`, { url_prefix: origin, token });
    kept.forget('a/1');
    await get(`${origin}/a`);
    expect(seen.map(({ authorization }) => authorization)).toEqual(['Bearer SENT', 'Bearer SECRET', undefined]);
    expect(await readdir(directory)).toEqual([]);
  });
});

it.each([{ 'retry-after': '0' }, { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1' }])(
  'retries a 403 with %o',
  async (headers) => {
    const { origin, seen } = await serve((_, response) =>
      response.writeHead(seen.length === 1 ? 403 : 200, headers).end('release'),
    );
    expect(await get(`${origin}/a`)).toBe('release');
  },
);

it("asks GitHub's API for the bytes of an asset", async () => {
  const { origin, seen } = await serve();
  await get(`${origin}/repos/org/node/releases/assets/17`);
  expect(seen[0]?.accept).toBe('application/octet-stream');
});

describe('with a proxy', () => {
  let proxy: ForwardProxy;
  beforeEach(async () => {
    proxy = await ForwardProxy.listen();
    for (const name of ['http_proxy', 'https_proxy']) vi.stubEnv(name, proxy.url.replace('//', '//ann:SECRET@'));
    vi.stubEnv('no_proxy', 'none');
  });
  afterEach(() => proxy.close());

  it('downloads through it', async () => {
    const url = `http://releases.test:${(await serve()).port}/a`;
    expect(await get(url)).toBe('release');
    expect(proxy.requests).toEqual([{ line: `GET ${url}`, authorization: `Basic ${btoa('ann:SECRET')}` }]);
  });

  it.each([
    [407, /^download_refused: the proxy 127.0.0.1:\d+ answered 407 for releases.test/],
    [502, /^download_failed: .* 2 tries; last error: the proxy 127.0.0.1:\d+ answered 502/],
  ])("reports its answer %i as the proxy's", async (status, expected) => {
    proxy.answer = status;
    expect(await get('https://releases.test/a')).toMatch(expected);
  });

  it('names a variable that it cannot use, without its value', async () => {
    vi.stubEnv('https_proxy', 'socks5://ann:SECRET@127.0.0.1:1080');
    expect(await get('https://releases.test/a')).toMatch(
      /^download_refused: the agent's https_proxy must be(?!.*SECRET)/,
    );
  });
});
