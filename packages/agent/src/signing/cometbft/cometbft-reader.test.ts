import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create } from '@bufbuild/protobuf';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { addressOf, ValidatorRpcServer } from '../../testing/validator-rpc-server.ts';
import { TurnLog } from '../signing-reader.ts';
import { cometbftReader } from './cometbft-reader.ts';

let node: ValidatorRpcServer;
let server: JsonServer;

beforeEach(async () => {
  node = new ValidatorRpcServer();
  server = await node.listen();
});
afterEach(() => server.close());

function readerOf(methods: readonly string[], url = server.url, dataDir?: string) {
  const component = { probes: new ComponentProbes({ endpoints: { rpc: { url } } }), dataDir };
  const probes = methods.map((method) => create(ProbeSchema, { endpoint: 'rpc', method }));
  return cometbftReader({ component, siblings: [], probes });
}

/** @returns a function that adds blocks to the chain and takes a reading */
function follow(reader = readerOf(['abci_info'])) {
  const [log, process] = [new TurnLog(), { pid: null }];
  return async (marks = '') => {
    node.marks += marks;
    return { ...(await reader?.read(process, log)), turns: log.turns, lastTurn: log.lastTurn };
  };
}

it('marks every block but the newest, whose commit is not final', async () => {
  expect(await follow()('PNM--SSS')).toEqual({
    network: 'test-1',
    keys: { identity: node.validator, count: 1 },
    standing: 'active',
    missableBlocks: 50,
    power: { own: 10n, total: 1800n, absent: { [addressOf('other 0')]: 10n } },
    turns: 'SSPNM--S',
    lastTurn: 8,
    currentTurn: 10,
  });
});

it('reports no turn in progress while the node misses blocks and gains on its chain', async () => {
  const read = follow();
  const behind = (minutes, marks) => {
    node.blockTime = new Date(Date.now() - minutes * 60_000).toISOString();
    return read(marks);
  };
  expect(await behind(60, 'MMMMM')).toHaveProperty('currentTurn');
  expect(await behind(50, 'MMMMM')).not.toHaveProperty('currentTurn');
  expect(await behind(40, 'SSSSS')).toHaveProperty('currentTurn');
});

it("reports by how much its newest block has aged, whatever the error of the host's clock", async () => {
  const read = follow();
  const delayAt = async (minutes) => {
    node.blockTime = new Date(Date.now() - minutes * 60_000).toISOString();
    return Math.round(((await read('S')).headDelaySeconds ?? 0) / 60);
  };
  expect([await delayAt(60), await delayAt(63), await delayAt(60)]).toEqual([0, 3, 0]);
  node.catchingUp = true;
  expect(await delayAt(65)).toBe(5);
});

it('reports what the chain recorded, however the blocks fall between readings', async () => {
  const blocks = fc.string({ unit: fc.constantFrom(...'SPNM-'), maxLength: 14, size: 'max' });
  await fc.assert(
    fc.property(fc.array(blocks, { maxLength: 4 }), async (steps) => {
      node.marks = 'SS';
      const read = follow();
      for (const step of steps) expect((await read(`${step}S`)).turns).toBe(node.marks.slice(0, -2));
    }),
    { seed: 1, numRuns: 15 },
  );
});

it('reads 20 blocks back at first, and then the gap of a downtime once the node has caught up', async () => {
  const read = follow();
  expect((await read('S'.repeat(500))).turns).toBe('S'.repeat(20));
  node.catchingUp = true;
  const syncing = await read('M'.repeat(90));
  expect([syncing.lastTurn, syncing.currentTurn, syncing.standing]).toEqual([500, undefined, undefined]);
  expect(syncing.keys?.identity).toBe(node.validator);
  node.catchingUp = false;
  expect((await read('SSS')).turns).toBe(`${'S'.repeat(9)}${'M'.repeat(90)}S`);
});

it('leaves pruned blocks unread', async () => {
  const read = follow();
  await read('SS');
  node.earliest = 7;
  expect((await read('MMMSSS')).turns).toBe('SS????MS');
});

it('counts no miss when stake is lost and regained, and reads no commit in between', async () => {
  const read = follow();
  await read('S');
  expect(await read('---')).toMatchObject({ standing: 'inactive', turns: 'SSS-' });
  node.methods.length = 0;
  await read('--');
  expect(node.methods).toEqual(['status']);
  expect(await read('SSS')).toMatchObject({ standing: 'active', turns: 'SSS-----S' });
});

it("does not credit a new key with the old one's blocks, and shows what the old one missed when it is back", async () => {
  const read = follow();
  await read('SS');
  node.address = addressOf('generated');
  expect(await read('M'.repeat(30))).toMatchObject({
    keys: { identity: node.address },
    standing: 'inactive',
    turns: '',
  });
  node.address = node.validator;
  expect((await read('SSS')).turns).toBe(`SSSS${'M'.repeat(30)}S`);
});

it('forgets signatures above the height that a chain was wound back to', async () => {
  const read = follow();
  await read('SSSSSSSS');
  node.marks = 'SS';
  expect(await read('MMM')).toMatchObject({ turns: 'SSM', lastTurn: 3 });
});

it('asks a node that is no validator only for its status', async () => {
  node.address = addressOf('full node');
  const read = follow();
  await read('SSS');
  expect(await read('SSS')).toMatchObject({ standing: 'inactive', network: 'test-1', turns: '' });
  expect(node.methods).toEqual(['status', 'abci_query', 'abci_query', 'status']);
});

it('reads commits one by one from a node that refuses batches', async () => {
  node.maxBatch = 1;
  expect((await follow()('MSSS')).turns).toBe('SSMS');
});

it('follows a validator from its misses into jail, and to its tombstone', async () => {
  const read = follow();
  await read('S');
  node.slashing.missed = 3;
  expect(await read('MMMMM')).toMatchObject({ standing: 'active', missableBlocks: 47 });
  Object.assign(node.slashing, { missed: 0, jailed: true });
  expect((await read('M')).standing).toBe('jailed');
  expect((await read('---')).standing).toBe('jailed');
  node.slashing.tombstoned = true;
  expect((await read('-')).standing).toBe('slashed');
});

it.each([
  [10_000, '50000000000000000', 9_500],
  [5, '500000000000000000', 3],
  [7, '500000000000000000', 3],
  [100, '0', 100],
])('in a window of %d with a minimum of %s, allows %d misses', async (window, minimum, missableBlocks) => {
  Object.assign(node.slashing, { window, minimum });
  expect(await follow()('S')).toMatchObject({ missableBlocks });
});

it.each([
  { code: 6, codespace: 'sdk', log: 'unknown query path: unknown request' },
  { code: 0, log: 'does not exist', value: null, height: '3' },
  { code: 0, height: '0' },
  { code: 1, codespace: '', log: 'no such route' },
])('goes by voting power where the application answers %j', async (response) => {
  node.queryResponse = response;
  const read = follow();
  const { standing, missableBlocks, error } = await read('S');
  expect([standing, missableBlocks, error]).toEqual(['active', undefined, undefined]);
  expect((await read('-')).standing).toBe('inactive');
});

it('does not call a validator inactive when it cannot find out whether it is jailed', async () => {
  node.queryResponse = { code: 18, codespace: 'sdk', log: 'failed to load state' };
  const { standing, error } = await follow()('-');
  expect([standing, error]).toEqual([undefined, expect.stringContaining('failed to load state')]);
});

it('recognises CometBFT behind an rpc endpoint that no probe uses, and leaves other programs alone', async () => {
  const reader = readerOf([]);
  expect(reader?.unit).toBeNull();
  await follow(reader)('S');
  expect(reader?.unit).toBe('block');

  expect(readerOf(['getblockcount'])).toBeNull();
  const near = await JsonServer.listen(() => [200, { result: { chain_id: 'mainnet', sync_info: { syncing: false } } }]);
  onTestFinished(() => near.close());
  const other = readerOf(['status'], near.url);
  await expect(follow(other)()).rejects.toThrow('not that of a CometBFT node');
  await follow(other)();
  expect([other?.unit, near.requests.length]).toEqual([null, 1]);
});

it.each([
  ['other 1', '', true],
  ['nobody', '', false],
  ['other 1', 'priv_validator_laddr = "tcp://signer:1"', false],
])(
  'a node without power that has the key of %s on disk, with the config %j, ignores a key: %s',
  async (name, config, ignores) => {
    const home = await mkdtemp(join(tmpdir(), 'ignored-key-'));
    onTestFinished(() => rm(home, { recursive: true }));
    await mkdir(join(home, 'config'));
    await writeFile(join(home, 'config/config.toml'), config);
    await writeFile(join(home, 'config/priv_validator_key.json'), JSON.stringify({ address: addressOf(name) }));
    const { ignoredKey } = await follow(readerOf(['abci_info'], server.url, home))('----');
    expect(ignoredKey).toBe(ignores ? addressOf(name) : undefined);
  },
);
