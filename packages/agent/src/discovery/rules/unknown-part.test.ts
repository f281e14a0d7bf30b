import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../testing/discovery-summary.ts';
import { installed, type Recording, recordedHost, unit } from '../../testing/recorded-host.ts';
import type { Service } from '../facts/host-facts.ts';
import { evaluateHost } from './evaluate-host.ts';
import { healthAmong, metricValues } from './health-values.ts';

const URL = 'http://127.0.0.1:7001';
const PAGE = '# v1\nlamp_height 7\nlamp_peers 8\nlamp_syncing 0';
const METRICS = { [`${URL} /metrics`]: PAGE };
const ANSWERS = { chain: 'lamp-1', nodeType: 'full' };
const ethereumApi = (url: string) => ({
  [`${url} /metrics`]: '',
  [`${url} eth_blockNumber`]: { result: '0x7' },
  [`${url} eth_syncing`]: { result: false },
  [`${url} net_peerCount`]: { result: '0x3' },
  [`${url} eth_chainId`]: { result: '0x89' },
});

const lamp = (args = '--home /srv/one', lock = '/srv/one/db/LOCK', listens = [7001]) =>
  unit('node', `/usr/local/bin/lampd ${args}`, { runs: [{ listens, openFiles: [lock] }] });
const hostOf = (services: Service[], responses: NonNullable<Recording['responses']> = METRICS) =>
  recordedHost({ files: installed('lampd page', '/srv/one', '/srv/two', '/var/lib/lamp'), services, responses });

describe('a client without a preset', () => {
  it('is asked only for its chain and type, and an exporter beside it is only mentioned', async () => {
    const host = hostOf([lamp(), unit('page', '/usr/local/bin/page', { runs: [{ listens: [7009] }] })]);
    const found = await evaluateHost(host);
    expect(summaryOf(found)).toEqual(['asks node.service:chain', 'asks node.service:type']);
    expect(found.notes).toEqual([expect.stringContaining('page.service runs no known client')]);
    expect(host.used.filter((one) => !one.startsWith(`query ${URL} `))).toEqual([]);
  });

  it('is asked nothing if its arguments name the chain and make it a validator', async () => {
    const found = await evaluateHost(hostOf([lamp('--home /srv/one --chain-id lamp_9-2 --validator')]));
    expect(found).toMatchObject({ questions: [], nodes: [{ chainId: 'lamp-9-2', nodeType: 'validator' }] });
  });

  it.each([
    ['--database-path /srv/one', '/srv/one/state.sqlite', '/srv/one'],
    ['--home /srv/two --db.path=/srv/one', '/srv/one/LOCK', '/srv/one'],
    ['--logs /srv/two -x /srv/one', '/srv/one/db/LOCK', '/srv/one'],
    ['run', '/var/lib/lamp/db/LOCK', '/var/lib/lamp'],
    ['--logs /srv/two -x /srv', '/srv/one/db/LOCK', undefined],
  ])('with %s and %s open has the data directory %s', async (args, lock, expected) => {
    const { nodes } = await evaluateHost(hostOf([lamp(args, lock)]), {
      ...ANSWERS,
      values: { 'node:client': 'other' },
    });
    expect(nodes[0]?.components[0]?.config.data_dir).toBe(expected);
  });

  it.each([
    ['metrics', METRICS, { height: 'lamp_height', syncing: 'lamp_syncing', peers: 'lamp_peers' }, ':7001/metrics'],
    [
      'a status page',
      {
        [`${URL} /metrics`]: 'Not found',
        [`${URL} /status`]: { sync: true, blockHeight: '7', targetHeight: 9, isSynced: true },
      },
      { page: '/status', height: 'blockHeight', synced: 'isSynced' },
      ':7001',
    ],
    ['a common API', ethereumApi(URL), { like: 'geth' }, ':7001'],
  ])('gets its endpoint and health check from %s', async (_, responses, health, url) => {
    const found = await evaluateHost(hostOf([lamp()], responses), ANSWERS);
    expect(summaryOf(found)).toEqual([
      'lamp-1 full',
      `- lampd (null) node.service /usr/local/bin/lampd /srv/one ${url}`,
    ]);
    expect(found.nodes[0]?.components[0]?.health).toEqual(health);
  });

  it('is asked about if two of its ports could be the one', async () => {
    const responses = { ...ethereumApi(URL), ...ethereumApi('http://127.0.0.1:7002') };
    const found = await evaluateHost(hostOf([lamp(undefined, undefined, [7001, 7002])], responses), ANSWERS);
    expect(summaryOf(found)).toEqual(['asks node.service:client']);
  });

  it('gets no request on the ports of its signer and peers, and none at all if it is skipped', async () => {
    const signer = hostOf([lamp('--home /srv/one --signer-laddr tcp://0.0.0.0:7005', undefined, [7005, 26_656])]);
    const skipped = hostOf([lamp()]);
    await Promise.all([evaluateHost(signer), evaluateHost(skipped, { skip: ['node'] })]);
    expect([...signer.used, ...skipped.used]).toEqual([]);
  });
});

it.each([
  ['height{status="best"} 1\nheight{status="sync_target"} 9\nsyncing 0', 'height{status="best"}'],
  ['height 1\npeer_height 9\nhighest_height 9\nsyncing 0', 'height'],
  ['network_height 9\nsyncing 0', undefined],
  ['height{shard="a"} 1\nheight{shard="b"} 9\nsyncing 0', undefined],
  ['a_height 1\nb_height 9\nsyncing 0', undefined],
  ['height 1\npeers 8', undefined],
  ['height 1\nblocks_synced 1', undefined],
])('the height in %j is %s', (page, height) => {
  expect(healthAmong(metricValues(page) ?? [])?.height).toBe(height);
});
