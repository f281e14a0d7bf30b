import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type Probe, ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { type JsonAnswer, type JsonRequest, JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { ComponentProbes } from './component-probes.ts';
import { ReferenceHead } from './json-probe.ts';

let server: JsonServer;
let answer: (request: JsonRequest) => JsonAnswer;
let directory: string;

beforeEach(async () => {
  answer = () => [200, { result: '0x10' }];
  server = await JsonServer.listen((request) => answer(request));
  directory = await mkdtemp(join(tmpdir(), 'hoodcloud-probes-'));
});
afterEach(async () => {
  await server.close();
  await rm(directory, { recursive: true });
});

function probe(fields: Omit<MessageInitShape<typeof ProbeSchema>, '$typeName'> = {}): Probe {
  const values = [{ name: 'height', path: 'result', type: 'number' }];
  return create(ProbeSchema, { endpoint: 'rpc', method: fields.path ? '' : 'eth_blockNumber', values, ...fields });
}

function read(one: Probe, endpoint: Partial<EndpointConfig> = {}, probeTimeoutMs = 0) {
  const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url, ...endpoint } } });
  return probes.read({ metricNames: ['height'], probes: [one], probeTimeoutMs });
}

const HEIGHT = { name: 'height', labels: {}, value: 16 };

it('calls a JSON-RPC method with its parameters', async () => {
  const call = probe({ method: 'eth_getBlockByNumber', paramsJson: '["latest",false]' });
  expect(await read(call)).toEqual({ samples: [HEIGHT], valueErrors: {}, error: '' });
  expect(server.requests).toMatchObject([
    {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: { jsonrpc: '2.0', method: 'eth_getBlockByNumber', params: ['latest', false] },
    },
  ]);
});

it("appends a path to the endpoint's URL, keeps both queries, and ignores a byte order mark", async () => {
  answer = () => [200, '\uFEFF{"result":"16"}\r\n'];
  const { samples } = await read(probe({ path: '/status?full=1' }), { url: `${server.url}/node/?key=k` });
  expect(samples).toEqual([HEIGHT]);
  expect(server.requests).toMatchObject([{ method: 'GET', url: '/node/status?key=k&full=1' }]);
});

it('reads probes and Prometheus together, and scrapes only if a metric needs it', async () => {
  answer = ({ url }) => (url === '/metrics' ? [200, 'peers 3\nheight 999\n'] : [200, { result: 16 }]);
  const probes = new ComponentProbes({ metrics_url: `${server.url}/metrics`, endpoints: { rpc: { url: server.url } } });
  const { samples } = await probes.read({ metricNames: ['height', 'peers'], probes: [probe()], probeTimeoutMs: 0 });
  expect(samples).toEqual([{ name: 'peers', labels: {}, value: 3 }, HEIGHT]);
  server.requests.length = 0;
  expect(await probes.readHeight('height', [probe()], 0)).toBe(16);
  expect(server.requests.map(({ url }) => url)).toEqual(['/']);
});

it('keeps the values that are there, and says why each other one is missing', async () => {
  answer = () => [200, { result: { blocks: 16 } }];
  const values = [
    { name: 'height', path: 'result.blocks', type: 'number' },
    { name: 'peers', path: 'result.peers', type: 'number' },
  ];
  expect(await read(probe({ values }))).toEqual({
    samples: [HEIGHT],
    error: '',
    valueErrors: {
      peers: 'eth_blockNumber on endpoint rpc gave no peers: there is no result.peers: result is an object with blocks',
    },
  });
});

it.each<[JsonAnswer, string]>([
  [[500, { result: null, error: { code: -28, message: 'Loading\nblocks' } }], 'answered error -28: Loading blocks'],
  [[200, { error: 'busy' }], 'answered an error: busy'],
  [[401, ''], "answered 401: check the endpoint's auth in agent.yaml"],
  [[503, { message: 'starting' }], 'answered 503: starting'],
  [[302, ''], 'answered 302'],
  [[200, '<html>'], 'answered something that is not a JSON-RPC response'],
  [[200, 'x'.repeat(4 * 1024 * 1024 + 1)], 'answered more than 4 MiB'],
])('names the request and the cause of failure %#, but not the URL', async (given, cause) => {
  answer = () => given;
  const reading = await read(probe(), { url: `${server.url}/api-key` });
  expect(reading).toEqual({ samples: [], valueErrors: {}, error: `eth_blockNumber on endpoint rpc ${cause}` });
});

it('reports a timeout, and a closed port', async () => {
  answer = () => null;
  expect((await read(probe(), {}, 50)).error).toBe('eth_blockNumber on endpoint rpc timed out after 0.05 s');
  const { url } = server;
  await server.close();
  const probes = new ComponentProbes({ endpoints: { rpc: { url } } });
  const { error } = await probes.read({ metricNames: [], probes: [probe()], probeTimeoutMs: 0 });
  expect(error).toBe("eth_blockNumber on endpoint rpc can't be read: connection refused");
});

it('takes no default from a page that is not JSON', async () => {
  answer = () => [200, '<html>'];
  const values = [{ name: 'behind', path: 'behind', type: 'number', fallback: 0 }];
  const { error } = await read(probe({ path: '/status', values }));
  expect(error).toBe('GET /status on endpoint rpc answered something that is not JSON');
});

it('reads the statuses and error codes that the profile accepts', async () => {
  answer = () => [503, ''];
  const status = probe({ path: '/health', acceptedStatuses: [503], values: [{ name: 'code', type: 'status' }] });
  expect((await read(status)).samples).toMatchObject([{ value: 503 }]);
  answer = () => [200, { error: { code: -32005, data: { numSlotsBehind: 42 } } }];
  const values = [{ name: 'behind', path: 'error.data.numSlotsBehind', type: 'number' }];
  const behind = probe({ method: 'getHealth', acceptedErrorCodes: [-32005], values });
  expect((await read(behind)).samples).toMatchObject([{ value: 42 }]);
});

it.each([
  [{ method: 'stop' }, 'stop'],
  [{ path: '/unsafe_flush_mempool?x=1' }, '/unsafe_flush_mempool'],
  [{ path: '/status/../dial_seeds' }, '/status/../dial_seeds'],
])('sends %o only if agent.yaml allows it', async (request, name) => {
  expect((await read(probe(request))).error).toContain(`is not allowed: if it only reads, add ${name} to`);
  expect(server.requests).toEqual([]);
  expect((await read(probe(request), { allow: [name] })).samples).toEqual([HEIGHT]);
});

it('reports a component without any source as having no probe, with the endpoint that it lacks', async () => {
  const wanted = { metricNames: ['height'], probes: [probe({ endpoint: 'constructor' })], probeTimeoutMs: 0 };
  expect(await new ComponentProbes({}).read(wanted)).toMatchObject({
    error: NO_PROBE,
    valueErrors: { height: expect.stringContaining('the component has no endpoints.constructor in agent.yaml') },
  });
});

describe('authentication', () => {
  const sent = () => server.requests.map(({ headers }) => headers.authorization);

  it('sends basic and bearer credentials from agent.yaml or from a file with a BOM and CRLF', async () => {
    const file = join(directory, 'secret');
    await writeFile(file, '\uFEFFs:ö\r\n');
    await read(probe(), { auth: { type: 'basic', username: 'u', password: 'p' } });
    await read(probe(), { auth: { type: 'basic', username: 'u', password_file: file } });
    await writeFile(file, '\uFEFFfrom-file\r\n');
    await read(probe(), { auth: { type: 'bearer', token: 't' } });
    await read(probe(), { auth: { type: 'bearer', token_file: file } });
    const basic = (pair: string) => `Basic ${Buffer.from(pair).toString('base64')}`;
    expect(sent()).toEqual([basic('u:p'), basic('u:s:ö'), 'Bearer t', 'Bearer from-file']);
  });

  it('reads the cookie again for every request', async () => {
    const file = join(directory, '.cookie');
    const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url, auth: { type: 'cookie', file } } } });
    const wanted = { metricNames: [], probes: [probe()], probeTimeoutMs: 0 };
    expect((await probes.read(wanted)).error).toContain(`the cookie file ${file} does not exist`);
    for (const cookie of ['__cookie__:a', '__cookie__:b']) {
      await writeFile(file, cookie);
      await probes.read(wanted);
    }
    expect(sent()).toEqual([`Basic ${btoa('__cookie__:a')}`, `Basic ${btoa('__cookie__:b')}`]);
  });

  it.each<[string, (file: string) => Promise<void>]>([
    ['does not hold user:password', (file) => writeFile(file, 'secret')],
    ['must hold exactly one line', (file) => writeFile(file, 'a:secret\nb:secret\n')],
    ['is not a small regular file', (file) => writeFile(file, 'a:secret'.repeat(5_000))],
    ['is a symbolic link', (file) => writeFile(`${file}2`, 'a:secret').then(() => symlink(`${file}2`, file))],
  ])('sends nothing if the cookie file %s', async (problem, write) => {
    const file = join(directory, '.cookie');
    await write(file);
    const { error } = await read(probe(), { auth: { type: 'cookie', file } });
    expect(error).toBe(`eth_blockNumber on endpoint rpc can't be read: the cookie file ${file} ${problem}`);
    expect(server.requests).toEqual([]);
  });
});

it('asks the reference in the background, at most every 10 s, and keeps its last height when it fails', async () => {
  let now = 0;
  const head = new ReferenceHead(() => now);
  const poll = () => head.poll(probe({ endpoint: 'reference' }), { url: server.url }, 10_000);
  expect(poll()).toEqual({ height: null, error: '' });
  await expect.poll(poll).toEqual({ height: 16, error: '' });
  answer = () => [429, ''];
  now = 10_000;
  await expect.poll(poll).toEqual({ height: 16, error: 'eth_blockNumber on endpoint reference answered 429' });
  expect(server.requests).toHaveLength(2);
});
