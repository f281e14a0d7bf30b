import type { ProbeConfig } from '@hoodcloud/agent/probes/component-probes';
import { PRESET_NAMES, PRESETS, type PresetName } from '@hoodcloud/contracts/presets/presets';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import { type JsonAnswer, type JsonRequest, JsonServer } from '@hoodcloud/testkit/json-server';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { UPGRADED_CLIENTS } from '../e2e/real-clients/client-table.ts';
import {
  type Answers,
  beacon,
  bitcoin,
  comet,
  DOCUMENTED,
  execution,
  HEIGHT,
  monero,
  Raw,
  rpcError,
} from './documented-answers.ts';
import { PresetNode } from './read-health.ts';
import { REAL_CLIENTS } from './real-clients.ts';

const WELL = { syncing: false, peers: 8 };
const OK = { application_health: 'ok', sync_status: 'synced', height: HEIGHT };

let server: JsonServer;
let answers: Answers;
beforeAll(async () => {
  server = await JsonServer.listen(answer);
});
afterAll(() => server.close());

function answer({ url, body }: JsonRequest): JsonAnswer {
  const { method } = Object(body) as { method?: string };
  const found = answers[method ?? url];
  if (found === undefined) return [404, {}];
  if (found instanceof Raw) return [found.status, found.body];
  return [200, method === undefined ? found : { jsonrpc: '2.0', id: 1, result: found }];
}

/** Only the addresses that the preset says it requires. */
function configOf(name: PresetName): ProbeConfig {
  const required = PRESETS[name].endpoints.filter((endpoint) => endpoint.required).map((endpoint) => endpoint.name);
  if (required.includes('metrics')) return { metrics_url: `${server.url}/metrics` };
  return { endpoints: Object.fromEntries(required.map((endpoint) => [endpoint, { url: server.url }])) };
}

function read(name: PresetName, given: Answers, more: ProbeConfig = {}) {
  answers = given;
  return new PresetNode(name).read({ ...configOf(name), ...more });
}

it.each(PRESET_NAMES.filter((name) => DOCUMENTED[name] !== null))(
  '%s tells a healthy node from one that syncs, has no peers or gives no values',
  async (name) => {
    const node = new PresetNode(name);
    const readWith = (given: Answers = {}) => {
      answers = given;
      return node.read(configOf(name));
    };
    const healthy = await readWith(DOCUMENTED[name]?.(WELL));
    expect(healthy).toMatchObject(OK);
    expect(healthy.error).toBeUndefined();
    expect(await node.referenceHeight(configOf(name))).toBe(PRESETS[name].health.reference ? HEIGHT : null);
    expect(await readWith(DOCUMENTED[name]?.({ ...WELL, syncing: true }))).toMatchObject({
      ...OK,
      sync_status: 'syncing',
    });
    expect(await readWith(DOCUMENTED[name]?.({ ...WELL, peers: 0 }))).toMatchObject({ application_health: 'degraded' });

    const empty = await readWith(Object.fromEntries(Object.keys(answers).map((request) => [request, {}])));
    expect(empty.application_health).not.toBe('ok');
    expect(empty.sync_status).not.toBe('synced');
    expect(empty.error).toMatch(/gave no|has no series|answered/);
  },
);

describe('a CometBFT node', () => {
  const signing = (lastSigned: number | null) => ({
    ...comet(WELL, 10),
    '/metrics': `cometbft_consensus_latest_block_height{chain_id="a"} ${HEIGHT}
${lastSigned === null ? '' : `cometbft_consensus_validator_last_signed_height{chain_id="a"} ${lastSigned}`}\n`,
  });

  it('that validates is ready only once it signs, if it serves metrics', async () => {
    const metrics = { metrics_url: `${server.url}/metrics` };
    expect(await read('cosmos-sdk', signing(HEIGHT - 1), metrics)).toMatchObject({ ready: true });
    expect(await read('cosmos-sdk', signing(HEIGHT - 9), metrics)).toMatchObject({ ready: false });
    expect(await read('cosmos-sdk', signing(null), metrics)).toMatchObject({ ready: false });
    expect(await read('cosmos-sdk', { ...signing(null), ...comet(WELL) }, metrics)).toMatchObject({ ready: true });
    expect(await read('cosmos-sdk', signing(null))).toMatchObject({ ...OK, ready: true });
  });

  it('needs no peer only if it is the only validator', async () => {
    const alone = (power: number) => ({ ...comet({ ...WELL, peers: 0 }, power), validators: { total: '1' } });
    expect(await read('cosmos-sdk', alone(10))).toMatchObject(OK);
    expect(await read('cosmos-sdk', alone(0))).toMatchObject({ application_health: 'degraded' });
  });

  it('is syncing during state sync, when it has no validator set and no block', async () => {
    const restoring = { validators: rpcError(-32603), abci_info: { response: {} } };
    const state = await read('cosmos-sdk', { ...comet({ ...WELL, syncing: true }), ...restoring });
    expect(state).toMatchObject({ application_health: 'ok', sync_status: 'syncing' });
  });
});

it.each<[string, PresetName, Answers, object]>([
  ['has not begun to sync', 'geth', { ...execution(WELL), eth_blockNumber: '0x0' }, { sync_status: 'syncing' }],
  ['has an optimistic head', 'teku', beacon(WELL, { is_optimistic: true }), { sync_status: 'syncing' }],
  ['has lost its execution client', 'teku', beacon(WELL, { el_offline: true }), { application_health: 'degraded' }],
  ['serves an older API', 'teku', beacon(WELL, { el_offline: undefined, is_optimistic: undefined }), OK],
  ['is hours behind', 'bitcoin-core', bitcoin(WELL, { headers: HEIGHT + 30 }), { sync_status: 'syncing' }],
  [
    'warms up',
    'bitcoin-core',
    { getblockchaininfo: rpcError(-28), getnetworkinfo: rpcError(-28) },
    { application_health: 'unknown' },
  ],
])('a node that %s is reported as such by %s', async (_, name, given, expected) => {
  expect(await read(name, given)).toMatchObject(expected);
});

it.each(PRESET_NAMES.filter((name) => DOCUMENTED[name] === null))(
  "%s is as healthy as its node, whose height is the execution client's",
  async (name) => {
    const node = new PresetNode(name, 'geth', 'prysm');
    const readWith = (peers: number) => {
      answers = { ...execution(WELL), ...beacon({ ...WELL, peers }, { head_slot: '99999' }) };
      return node.read({}, configOf('geth'), configOf('prysm'));
    };
    expect(await readWith(8)).toMatchObject({ ...OK, components: [OK, OK, { height: 99_999 }] });
    const degraded = { application_health: 'degraded' };
    expect(await readWith(0)).toMatchObject({ ...degraded, components: [degraded, OK, degraded] });
  },
);

it('a validator client that cannot be read is not healthy as the only component of its chain', async () => {
  expect(await read('prysm-validator', {}, { validator_client: true })).toMatchObject({
    application_health: 'unknown',
  });
});

it('discovery can find every preset, with the endpoints that it requires', () => {
  expect(new Set(RECOGNITIONS.map(({ preset }) => preset))).toEqual(new Set(PRESET_NAMES));
  const lacking = PRESET_NAMES.filter((preset) => {
    const found = RECOGNITIONS.flatMap((one) => (one.preset === preset ? Object.keys(one.endpoints ?? {}) : []));
    return PRESETS[preset].endpoints.some(({ name, required }) => required && !found.includes(name));
  });
  expect(lacking).toEqual([]);
});

it('presets are plain data', () => {
  expect(JSON.parse(JSON.stringify(PRESETS))).toStrictEqual(PRESETS);
});

it.each([
  ['hides its peers on a restricted port', { restricted: true, outgoing_connections_count: 0 }, OK],
  ['is offline behind a restricted port', { restricted: true, offline: true }, { application_health: 'degraded' }],
  ['has fallen behind after its first sync', { busy_syncing: true }, { sync_status: 'syncing' }],
  ['answers for its bootstrap daemon', { untrusted: true }, { sync_status: 'syncing' }],
])('a Monero node is judged rightly when it %s', async (_, fields, state) => {
  expect(await read('monero', monero(WELL, fields))).toMatchObject(state);
});

it.each([
  ['9.1e-2', 'synced'],
  ['900.5', 'syncing'],
])('a Cardano node with legacy tracing, whose last block came after %s s, is %s', async (delay, sync_status) => {
  const series = [`blockNum_int ${HEIGHT}`, 'peerSelection_hot 20', `blockfetchclient_blockdelay_s ${delay}`];
  const page = series.map((line) => `cardano_node_metrics_${line}\n`).join('');
  expect(await read('cardano-node', { '/metrics': page })).toMatchObject({ ...OK, sync_status });
});

describe('an AvalancheGo that has restarted', () => {
  const report = (C: object, bootstrapped: object, connectedPeers: number): Answers => ({
    '/ext/health': new Raw(503, {
      checks: { C, bootstrapped, network: { message: { connectedPeers } } },
      healthy: false,
    }),
    '/ext/health/readiness': new Raw(503, { checks: { bootstrapped }, healthy: false }),
  });

  it('is neither degraded nor at height 0 before its checks have run', async () => {
    const pending = { error: 'not yet run' };
    const state = await read('avalanchego', report(pending, pending, 0));
    expect(state).toMatchObject({ application_health: 'unknown', height: null });
  });

  it('is syncing at an unknown height while it bootstraps', async () => {
    const C = { message: { engine: { consensus: {}, vm: null } } };
    const state = await read('avalanchego', report(C, { message: ['11111111111111111111111111111111LpoYY'] }, 8));
    expect(state).toMatchObject({ application_health: 'ok', sync_status: 'syncing', height: null });
  });
});

it('a preset claims exactly the real clients that the long tests run', () => {
  const claimed = PRESET_NAMES.flatMap((name) => PRESETS[name].tested_with.map((client) => `${name}: ${client}`));
  const probed = REAL_CLIENTS.map(({ preset, client }) => `${preset}: ${client}`);
  const upgraded = UPGRADED_CLIENTS.flatMap(({ preset, runs }) => runs.map((client) => `${preset}: ${client}`));
  expect(new Set(claimed)).toEqual(new Set([...probed, ...upgraded]));
});

it('an execution client without the net API is judged without its peers, but not after any other error', async () => {
  expect(await read('erigon', { ...execution(WELL), net_peerCount: rpcError(-32601) })).toMatchObject(OK);
  expect((await read('erigon', { ...execution(WELL), net_peerCount: rpcError(-32000) })).application_health).not.toBe(
    'ok',
  );
});

it.each([
  ['is 64 confirmations behind L1', 1_730_000_000 - 64 * 12, 'ok'],
  ['has stood still for half an hour', 1_730_000_000 - 1_800, 'degraded'],
  ['has not begun', 0, 'degraded'],
])('an op-node that gets blocks by gossip, and whose derivation %s', async (_, timestamp, application_health) => {
  const head = { number: HEIGHT, timestamp: 1_730_000_000 };
  const optimism_syncStatus = { head_l1: head, unsafe_l2: head, current_l1: { timestamp } };
  expect(await read('op-node', { optimism_syncStatus })).toMatchObject({ ...OK, application_health });
});
