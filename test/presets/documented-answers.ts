import type { PresetName } from '@hoodcloud/contracts/presets/presets';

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

/** Without peers, its header requests fail. */
const celestia = ({ syncing, peers }: NodeState): Answers => ({
  'header.SyncState': {
    id: 7,
    height: HEIGHT,
    from_height: 1,
    to_height: syncing ? 9000 : HEIGHT - 20,
    ...(peers === 0 && { error: 'context deadline exceeded' }),
  },
});

/** Its peer is L1. */
const opNode = ({ syncing, peers }: NodeState): Answers => ({
  optimism_syncStatus: {
    head_l1: peers === 0 ? { number: 0, timestamp: 0 } : { number: 21_000_000, timestamp: 1_730_000_000 },
    unsafe_l2: { number: HEIGHT, timestamp: syncing ? 1_729_990_000 : 1_730_000_008 },
  },
});

const polkadot = ({ syncing, peers }: NodeState): Answers => ({
  system_health: { peers, isSyncing: syncing, shouldHavePeers: true },
  chain_getHeader: { number: HEX, digest: { logs: [] } },
});

/** Without peers, it cannot tell how far it is behind. */
const agave = ({ syncing, peers }: NodeState): Answers => ({
  getSlot: HEIGHT,
  getHealth: syncing || peers === 0 ? rpcError(-32005, { numSlotsBehind: peers === 0 ? null : 420 }) : 'ok',
});

const avalanche = ({ syncing, peers }: NodeState): Answers => {
  const healthy = !syncing && peers > 0;
  const C = { message: { engine: { consensus: { lastAcceptedHeight: HEIGHT }, vm: null } } };
  const checks = { C, network: { message: { connectedPeers: peers } } };
  return {
    '/ext/health': new Raw(healthy ? 200 : 503, { checks, healthy }),
    '/ext/health/readiness': new Raw(syncing ? 503 : 200, { checks: {}, healthy: !syncing }),
  };
};

const near = ({ syncing, peers }: NodeState): Answers => ({
  status: { chain_id: 'mainnet', sync_info: { latest_block_height: HEIGHT, syncing } },
  network_info: { active_peers: [], num_active_peers: peers, peer_max_count: 40 },
});

const sui = ({ syncing, peers }: NodeState): Answers => ({
  '/metrics': `# TYPE sui_network_peers gauge
sui_network_peers ${peers}
highest_known_checkpoint ${HEIGHT + (syncing ? 5000 : 3)}
last_executed_checkpoint ${HEIGHT}
`,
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

const cardano = ({ syncing, peers }: NodeState): Answers => ({
  '/metrics': `cardano_node_metrics_blockNum_int ${HEIGHT}
cardano_node_metrics_peerSelection_Hot_int ${peers}
${syncing ? '' : 'cardano_node_metrics_blockfetchclient_blockdelay_real 0.41'}
`,
});

/** Answers written in the shape that each client documents. Null: the preset reads nothing. */
export const DOCUMENTED: Record<PresetName, ((state: NodeState) => Answers) | null> = {
  'cosmos-sdk': comet,
  cometbft: comet,
  gaia: comet,
  osmosis: comet,
  'celestia-app': comet,
  'celestia-node': celestia,
  geth: execution,
  nethermind: execution,
  besu: execution,
  reth: execution,
  erigon: execution,
  lighthouse: beacon,
  prysm: beacon,
  'prysm-validator': null,
  'lodestar-validator': null,
  'teku-validator': null,
  'lighthouse-validator': null,
  teku: beacon,
  nimbus: beacon,
  'nimbus-validator': null,
  lodestar: beacon,
  'op-node': opNode,
  'bitcoin-core': bitcoin,
  'litecoin-core': bitcoin,
  polkadot,
  agave,
  avalanchego: avalanche,
  near,
  sui,
  monero,
  'cardano-node': cardano,
};
