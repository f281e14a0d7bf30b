import { type PresetFacts, readPresetFacts } from '../../tools/generate/client-facts.ts';

/** The height in every answer. */
export const HEIGHT = 4096;
const HEX = '0x1000';

export interface NodeState {
  readonly syncing: boolean;
  readonly peers: number;
}

/** An answer with another HTTP status than 200, or a whole JSON-RPC body. */
export class Raw {
  readonly status: number;
  readonly body: unknown;

  constructor(status: number, body: unknown) {
    this.status = status;
    this.body = body;
  }
}

/** By JSON-RPC method its `result`, and by path its body. */
export type Answers = Readonly<Record<string, unknown>>;

export const rpcError = (code: number, data?: unknown): Raw =>
  new Raw(200, { jsonrpc: '2.0', id: 1, error: { code, message: 'failed', data } });

/** These fields are the same from CometBFT v0.34 to v1. */
export const comet = ({ syncing, peers }: NodeState, power = 0): Answers => ({
  status: {
    node_info: { network: 'test-1' },
    sync_info: { latest_block_height: `${HEIGHT}`, catching_up: syncing },
    validator_info: { voting_power: `${power}` },
  },
  abci_info: { response: { data: 'app', last_block_height: `${HEIGHT}` } },
  net_info: { listening: true, n_peers: `${peers}`, peers: [] },
  validators: { block_height: `${HEIGHT}`, validators: [], count: '1', total: '100' },
});

export const execution = ({ syncing, peers }: NodeState): Answers => ({
  eth_blockNumber: HEX,
  eth_syncing: syncing && { startingBlock: '0x0', currentBlock: HEX, highestBlock: '0x2000' },
  net_peerCount: `0x${peers.toString(16)}`,
  eth_chainId: '0x1',
});

export const beacon = ({ syncing, peers }: NodeState, more: object = {}): Answers => ({
  '/eth/v1/node/syncing': {
    data: {
      head_slot: `${HEIGHT}`,
      sync_distance: syncing ? '900' : '0',
      is_syncing: syncing,
      is_optimistic: false,
      el_offline: false,
      ...more,
    },
  },
  '/eth/v1/node/peer_count': {
    data: { disconnected: '12', connecting: '1', connected: `${peers}`, disconnecting: '0' },
  },
});

export const bitcoin = ({ syncing, peers }: NodeState, more: object = {}): Answers => ({
  getblockchaininfo: {
    chain: 'main',
    blocks: HEIGHT,
    headers: syncing ? 900_000 : HEIGHT,
    initialblockdownload: syncing,
    ...more,
  },
  getnetworkinfo: { version: 280_000, networkactive: true, connections: peers },
  getblockcount: HEIGHT,
});

export const monero = ({ syncing, peers }: NodeState, more: object = {}): Answers => ({
  '/get_info': {
    busy_syncing: syncing,
    height: HEIGHT,
    incoming_connections_count: 0,
    nettype: 'mainnet',
    offline: false,
    outgoing_connections_count: peers,
    restricted: false,
    status: 'OK',
    synchronized: !syncing,
    untrusted: false,
    ...more,
  },
});

const SHARED_APIS = { comet, execution, beacon, bitcoin, monero };

function answersOf({ preset, facts: { answers } }: PresetFacts): ((state: NodeState) => Answers) | null {
  if (preset.health.height_metric === undefined) return null;
  if (typeof answers === 'string') return SHARED_APIS[answers];
  return ({ syncing, peers }) => {
    const entries = Object.entries(answers[syncing ? 'syncing' : peers === 0 ? 'isolated' : 'healthy']);
    return Object.fromEntries(
      entries.map(([request, answer]) => {
        const { http_status: status, body } = Object(answer);
        return [request, status === undefined ? answer : new Raw(status, body)];
      }),
    );
  };
}

/** By preset, the answers that its client's facts.yaml gives. Null: the preset reads nothing. */
export const DOCUMENTED = Object.fromEntries((await readPresetFacts()).map((one) => [one.name, answersOf(one)]));
