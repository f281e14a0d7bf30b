import { PRESETS, type PresetName } from '@hoodcloud/contracts/presets/presets';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { presetSource } from '../../testing/preset-source.ts';
import { polkadotReader } from '../polkadot-reader.ts';
import { type SigningReader, type SigningReading, TurnLog } from '../signing-reader.ts';
import { solanaReader } from '../solana-reader.ts';
import { READERS } from './signing-watch.ts';

/** The nodes here are stand-ins with the answers of each client's documentation and source. */

let server: JsonServer;
/** By method or path. A method without a result answers that the node is behind. */
let results: () => Record<string, unknown>;
let [now, votes, height] = [0, 0, 0];
let turns: TurnLog;
let running: { pid: number };
let reader: SigningReader | null | undefined;

beforeEach(async () => {
  [now, votes, height, turns, running] = [0, 0, 0, new TurnLog(), { pid: 1 }];
  server = await JsonServer.listen(({ url, body }) => {
    if (body === null) return [200, results()[url]];
    const result = results()[(body as { method: string }).method];
    return [200, result === undefined ? { error: { code: -32005, message: 'Node is behind' } } : { result }];
  });
});
afterEach(() => server.close());

const endpoints = (name = 'rpc') => ({ endpoints: { [name]: { url: server.url } } });

async function check(newVotes: number, newBlocks: number, ms = 30_000): Promise<SigningReading | undefined> {
  [now, votes, height] = [now + ms, votes + newVotes, height + newBlocks];
  return reader?.read(running, turns);
}

describe('Solana', () => {
  let node: { identity: string; health?: string; isDelinquent?: boolean };
  beforeEach(() => {
    node = { identity: 'Staked', health: 'ok' };
    results = () => {
      const own = { nodePubkey: 'Staked', votePubkey: 'Vote', activatedStake: 42, lastVote: votes };
      const other = { nodePubkey: 'Other', votePubkey: 'OtherVote', activatedStake: 42, lastVote: height };
      return {
        getGenesisHash: 'Genesis',
        getIdentity: { identity: node.identity },
        getHealth: node.health,
        getSlot: height,
        getVoteAccounts: node.isDelinquent
          ? { current: [other], delinquent: [own] }
          : { current: [other, own], delinquent: [] },
      };
    };
    reader = solanaReader(presetSource('agave', endpoints()), () => now);
  });

  it('misses a check if its last vote stays while the cluster goes on', async () => {
    await check(0, 0);
    await check(70, 70);
    await check(0, 0);
    node.isDelinquent = true;
    expect(await check(0, 70)).toMatchObject({
      network: 'Genesis',
      standing: 'active',
      localKeys: ['Staked'],
      currentTurn: 4,
    });
    expect([turns.turns, turns.lastTurn]).toEqual(['S?M', 3]);
  });

  it('judges neither a few seconds, nor votes from before a restart or from catching up', async () => {
    await check(0, 0, 29_000);
    await check(0, 5, 2_000);
    running = { pid: 2 };
    await check(70, 70);
    node = { identity: 'Staked' };
    expect(await check(70, 70)).toEqual({ network: 'Genesis', keys: { identity: 'Staked', count: 1 } });
    node.health = 'ok';
    await check(70, 70);
    expect(turns.turns).toBe('');
  });

  it('does not credit a spare with the votes of the account that it handed over', async () => {
    await check(0, 0);
    node.identity = 'Spare';
    expect(await check(70, 70)).toMatchObject({ standing: 'inactive', keys: { identity: 'Spare' }, localKeys: [] });
    expect(turns.turns).toBe('-');
  });
});

describe('Polkadot', () => {
  let node: { role: string; active: number; session: string };
  beforeEach(() => {
    node = { role: 'Authority', active: 1, session: '0x01000000' };
    results = () => ({
      chain_getBlockHash: `0x${'91'.repeat(32)}`,
      system_nodeRoles: [node.role],
      system_health: { peers: 9, isSyncing: false, shouldHavePeers: true },
      state_getStorage: node.session,
      '/metrics': `polkadot_node_is_active_validator{chain="polkadot"} ${node.active}
substrate_finality_grandpa_precommits_total{chain="polkadot"} ${votes}
substrate_block_height{status="best",chain="polkadot"} ${now}
substrate_block_height{status="finalized",chain="polkadot"} ${height}\n`,
    });
    const source = presetSource('polkadot', { ...endpoints(), metrics_url: `${server.url}/metrics` });
    reader = polkadotReader(source, () => now);
  });

  it('misses a check if blocks are finalized without its precommits', async () => {
    for (const [cast, finalized] of [
      [0, 0],
      [7, 5],
      [0, 0],
      [0, 5],
    ] as const)
      await check(cast, finalized);
    expect(turns.turns).toBe('S?M');
  });

  it.each([
    ['is still due after a restart within the session', '0x01000000', 'active', 'M'],
    ['has left the set after a restart in the next session', '0x02000000', 'inactive', '-'],
  ])('a node that calls itself inactive %s', async (_, session, standing, mark) => {
    await check(7, 5);
    [node, running, votes] = [{ ...node, active: 0, session }, { pid: 2 }, 0];
    await check(0, 5);
    expect(await check(0, 5)).toMatchObject({ standing });
    expect(turns.turns).toBe(mark);
  });

  it('asks for metrics_url only on a validator', async () => {
    reader = polkadotReader(presetSource('polkadot', endpoints()), () => now);
    expect((await check(0, 0))?.error).toContain('set metrics_url');
    node.role = 'Full';
    expect(await check(0, 0)).toEqual({ network: `0x${'91'.repeat(32)}`, standing: 'inactive', currentTurn: 2 });
  });
});

it.each<[PresetName, Record<string, unknown>, string]>([
  ['geth', { eth_chainId: '0xaa36a7' }, '11155111'],
  ['teku', { '/eth/v1/beacon/genesis': { data: { genesis_validators_root: 'root' } } }, 'root'],
  ['op-node', { optimism_rollupConfig: { l1_chain_id: 1, l2_chain_id: 10 } }, '10'],
  ['bitcoin-core', { getblockchaininfo: { chain: 'signet' } }, 'signet'],
  ['celestia-node', { 'header.LocalHead': { header: { chain_id: 'mocha-4' } } }, 'mocha-4'],
  ['near', { status: { chain_id: 'testnet' } }, 'testnet'],
])('%s reports no signing, and the network that each process has named', async (preset, answers, network) => {
  const source = presetSource(preset, endpoints(PRESETS[preset].endpoints[0]?.name));
  reader = READERS.map((factory) => factory(source)).find(Boolean);
  results = () => answers;
  expect([reader?.unit, await check(0, 0)]).toEqual([null, { network }]);
  results = () => ({});
  expect(await check(0, 0)).toEqual({ network });
  running = { pid: 2 };
  expect(await check(0, 0)).toEqual({});
});
