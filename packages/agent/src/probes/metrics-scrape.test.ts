import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import { ComponentProbes } from './component-probes.ts';
import { parseSample, scrapeMetrics } from './metrics-scrape.ts';

const parseSamples = (page, names) => page.split('\n').flatMap((line) => parseSample(line, new Set(names)) ?? []);

const PAGE = `# HELP cometbft_consensus_height Height of the chain.
# TYPE cometbft_consensus_height gauge
cometbft_consensus_height{chain_id="a b, \\"c\\""} 1.234e+06
cometbft_consensus_height_other 5
cometbft_p2p_peers{chain_id="x"} 3
cometbft_p2p_peers{chain_id="y"} 4
# TYPE rpc_seconds histogram
rpc_seconds_bucket{le="+Inf"} 7
rpc_seconds_count 7
broken_metric NaN
endless_metric +Inf
`;

let server: Server | null = null;
afterEach(() => {
  server?.close();
  server = null;
});

async function serve(status: number, page: string | Buffer, headers: OutgoingHttpHeaders = {}): Promise<string> {
  server = createServer((_, response) => response.writeHead(status, headers).end(page));
  return listening(server);
}

async function listening(server: Server): Promise<string> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/metrics`;
}

it('keeps the metrics that were asked for, with their labels', () => {
  expect(parseSamples(PAGE, ['cometbft_consensus_height', 'cometbft_p2p_peers'])).toEqual([
    { name: 'cometbft_consensus_height', labels: { chain_id: 'a b, "c"' }, value: 1_234_000 },
    { name: 'cometbft_p2p_peers', labels: { chain_id: 'x' }, value: 3 },
    { name: 'cometbft_p2p_peers', labels: { chain_id: 'y' }, value: 4 },
  ]);
});

it('knows the parts of a histogram by their own names', () => {
  expect(parseSamples(PAGE, ['rpc_seconds_count'])).toEqual([{ name: 'rpc_seconds_count', labels: {}, value: 7 }]);
});

it('skips values that are not numbers, because an absent metric is never true', () => {
  expect(parseSamples(PAGE, ['broken_metric', 'endless_metric', 'no_such_metric'])).toEqual([
    { name: 'endless_metric', labels: {}, value: Number.POSITIVE_INFINITY },
  ]);
});

it('reads the endpoint of a node', async () => {
  const url = await serve(200, PAGE);
  expect(await scrapeMetrics(url, ['rpc_seconds_count'])).toMatchObject({ samples: [{ value: 7 }], error: '' });
});

it('says why nothing was read', async () => {
  const url = await serve(503, 'starting');
  expect(await scrapeMetrics(url, ['x'])).toEqual({ samples: [], error: `${url} answered 503` });
  const gone = await scrapeMetrics('http://127.0.0.1:1/metrics', ['x']);
  expect(gone.error).toMatch(/can't be read/);
});

it('follows no redirect: what answers elsewhere is not the node of this host', async () => {
  const url = await serve(302, '', { location: '/elsewhere' });
  expect((await scrapeMetrics(url, ['x'])).error).toBe(`${url} answered 302`);
});

it('streams a page of 40 MB, whose last line has no line break', async () => {
  const url = await serve(200, Buffer.concat([Buffer.alloc(40_000_000, `${'y'.repeat(97)} 1\n`), Buffer.from('x 7')]));
  expect(await scrapeMetrics(url, ['x'], 30_000)).toEqual({
    samples: [{ name: 'x', labels: {}, value: 7 }],
    error: '',
  });
});

it('reads no more of a page than 128 MiB, even without a line break', async () => {
  const url = await serve(200, Buffer.alloc(129 * 1024 * 1024, 'y'));
  expect((await scrapeMetrics(url, ['x'], 30_000)).error).toBe(`${url} answered more than 128 MiB`);
});

it('refuses more series than a heartbeat may carry', async () => {
  const url = await serve(200, 'x 1\n'.repeat(5_001));
  expect((await scrapeMetrics(url, ['x'])).error).toMatch(/more than 5000 series/);
});

it.each([
  ['a name with a hyphen after the wanted one', '# TYPE x-header gauge\nx-header 0\nx 7\n', {}],
  ['a byte order mark and CRLF', '\uFEFFx 7\r\n', {}],
  ['blanks around labels and a trailing comma', 'x{a="1", b = "2",}  7\n', { a: '1', b: '2' }],
  ['a timestamp and an exemplar', 'x{a="}"} 7 1700000000 # {trace="a"} 1\n', { a: '}' }],
  ['a malformed sample of the same metric', 'x{a=1} 3\nx{a="\nx 7\nx\n', {}],
])('reads a page with %s', async (_, page, labels) => {
  expect((await scrapeMetrics(await serve(200, page), ['x'])).samples).toEqual([{ name: 'x', labels, value: 7 }]);
});

it('finds a sample among any other lines', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: fc.constantFrom(...'x{}"\\=,# 1-') })), fc.integer(), (noise, value) => {
      const samples = parseSamples([...noise, `wanted ${value}`, ...noise].join('\n'), ['x', 'wanted']);
      expect(samples.filter(({ name }) => name === 'wanted')).toEqual([{ name: 'wanted', labels: {}, value }]);
    }),
    { seed: 1 },
  );
});

it('sends the password of the URL and never repeats it', async () => {
  server = createServer(({ headers }, response) => {
    response.writeHead(headers.authorization === `Basic ${btoa('u:secret')}` ? 200 : 401).end('x 1\n');
  });
  const url = await listening(server);
  expect((await scrapeMetrics(url.replace('//', '//u:secret@'), ['x'])).samples).toHaveLength(1);
  const { error } = await scrapeMetrics(`${url.replace('//', '//u:wrong@')}?token=wrong`, ['x']);
  expect(error).toBe(`${url.replace('//', '//***@')}?*** answered 401`);
});

it('reads the height of the series that the labels select, and none where series disagree', async () => {
  const url = await serve(200, 'h{status="best"} 100\nh{status="sync_target"} 900\n');
  const probes = new ComponentProbes({ metrics_url: url });
  expect(await probes.readHeight('h{status="best"}', [], 0)).toBe(100);
  expect(await probes.readHeight('h', [], 0)).toBeNull();
});

it('times out on an endpoint that stalls after its headers', async () => {
  server = createServer((_, response) => response.writeHead(200).write('x 1\n'));
  const url = await listening(server);
  expect((await scrapeMetrics(url, ['x'], 200)).error).toBe(`${url} timed out after 0.2 s`);
  server.closeAllConnections();
});
