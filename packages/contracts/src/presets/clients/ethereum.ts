import { type ChainRecognition, NODE_TYPES, type Preset, type PresetEndpoint, type Setting } from './preset.ts';

/** Each network's chain ID, and the names that clients use for it. */
const NETWORKS: Readonly<Record<string, readonly string[]>> = {
  'ethereum-mainnet': ['1', 'mainnet', 'mainnet_archive'],
  'ethereum-sepolia': ['11155111', 'sepolia'],
  'ethereum-holesky': ['17000', 'holesky'],
  'ethereum-hoodi': ['560048', 'hoodi'],
  'ethereum-goerli': ['5', 'goerli', 'prater'],
  'ethereum-dev': ['1337', 'dev'],
  'gnosis-mainnet': ['100', 'gnosis', 'xdai'],
  'gnosis-chiado': ['10200', 'chiado'],
};

const IDS = Object.fromEntries(Object.entries(NETWORKS).flatMap(([id, names]) => names.map((name) => [name, id])));

/** For clients that have one flag for each network. */
export const NETWORK_SWITCHES: Readonly<Record<string, string>> = Object.fromEntries(
  ['mainnet', 'sepolia', 'holesky', 'hoodi', 'goerli', 'prater', 'dev'].map((name) => [name, name]),
);

export function executionChain(name: Setting): ChainRecognition {
  const query = { endpoint: 'rpc', request: 'eth_chainId', value: 'result' } as const;
  return { name: { query, ...name }, ids: IDS, likely: 'ethereum-mainnet' };
}

export function beaconChain(name: Setting): ChainRecognition {
  const query = { endpoint: 'beacon', request: '/eth/v1/config/deposit_contract', value: 'data.chain_id' } as const;
  return { name: { query, ...name }, ids: IDS };
}

/** A validator client that names no network follows its beacon node. */
export function validatorChain(name: Setting): ChainRecognition {
  return { name, ids: IDS };
}

/** BSC and its testnet, opBNB, OP Mainnet, Base and their testnets, Mantle, Scroll, Blast and PulseChain. */
export const FORK_CHAINS: readonly string[] = '56 97 204 10 11155420 8453 84532 5000 534352 81457 369'.split(' ');

/** Every execution client serves the same JSON-RPC API. */
export function executionClient(how_to_enable: string): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [{ name: 'rpc', required: true, how_to_enable }],
    health: {
      probes: [
        { rpc: 'eth_blockNumber', values: { execution_block: 'result' } },
        { rpc: 'eth_syncing', values: { execution_syncing: { path: 'result', type: 'flag' } } },
        // The `net` API may be off, as Erigon's is by default. Then only the height shows a node without peers.
        { rpc: 'net_peerCount', accept_errors: [-32601], values: { execution_peers: { path: 'result', default: -1 } } },
        { rpc: 'eth_chainId', values: { execution_chain_id: 'result' } },
      ],
      // 1337 is the chain of `--dev`, which has no peers.
      healthy_expression: 'metrics.execution_peers != 0 || metrics.execution_chain_id == 1337',
      // `eth_syncing` is also false before a new node has begun to sync.
      synced_expression: 'metrics.execution_syncing == 0 && metrics.execution_block > 0',
      height_metric: 'execution_block',
      reference: { rpc: 'eth_blockNumber', height: 'result' },
    },
    // A slot lasts 12 s, and some slots are empty. Opening a large database takes minutes.
    timing: { max_block_interval_seconds: 120, startup_timeout_seconds: 600 },
    // A client that is killed while it writes its state repairs it for much longer.
    budgets: { acquire_seconds: 900, stop_seconds: 900, start_seconds: 60 },
  };
}

export const clientVersion = { endpoint: 'rpc', request: 'web3_clientVersion', value: 'result' } as const;

export const HTTP = { port: { options: ['http.port'], defaults: ['8545'] }, host: { options: ['http.addr'] } } as const;

/** Where validators list their keys. It is off by default in every client. */
export function keymanager(flags: string): PresetEndpoint {
  return {
    name: 'keymanager',
    required: false,
    how_to_enable: `Start the process that runs the validators with ${flags}.`,
  };
}

/** Every beacon node serves the same Beacon API. */
export function beaconNode(
  how_to_enable: string,
  ...more: PresetEndpoint[]
): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [{ name: 'beacon', required: true, how_to_enable }, ...more],
    health: {
      probes: [
        {
          endpoint: 'beacon',
          get: '/eth/v1/node/syncing',
          values: {
            beacon_api_slot: 'data.head_slot',
            beacon_api_syncing: 'data.is_syncing',
            // Older versions of the API lack these two.
            beacon_api_optimistic: { path: 'data.is_optimistic', default: 0 },
            beacon_api_el_offline: { path: 'data.el_offline', default: 0 },
          },
        },
        { endpoint: 'beacon', get: '/eth/v1/node/peer_count', values: { beacon_api_peers: 'data.connected' } },
      ],
      healthy_expression: 'metrics.beacon_api_peers >= 1 && metrics.beacon_api_el_offline == 0',
      // An optimistic head is one that the execution client has not verified. Validators cannot attest to it.
      synced_expression: 'metrics.beacon_api_syncing == 0 && metrics.beacon_api_optimistic == 0',
      height_metric: 'beacon_api_slot',
      reference: { get: '/eth/v1/node/syncing', height: 'data.head_slot' },
    },
    // Finding peers again takes a minute or so, and the first start may migrate the database.
    timing: { max_block_interval_seconds: 120, health_wait_seconds: 120, startup_timeout_seconds: 900 },
    budgets: { acquire_seconds: 900, stop_seconds: 180, start_seconds: 60 },
  };
}

/** A validator client that is a component of its own has no Beacon API. It is judged by its keys and attestations. */
export function validatorClient(keys: PresetEndpoint): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [
      keys,
      { name: 'beacon', required: false, how_to_enable: 'Needed if its beacon node is on another host.' },
    ],
    health: { healthy_expression: 'true', synced_expression: 'true' },
    // Decrypting many keystores takes minutes.
    timing: { startup_timeout_seconds: 900 },
    budgets: { acquire_seconds: 900, stop_seconds: 180 },
  };
}

/** The same release as a beacon node's, in another container or on another host. */
export function validatorOf({ title, binary, releases, hazards }: Preset, keys: PresetEndpoint): Preset {
  return {
    ...validatorClient(keys),
    title: `${title} validator client`,
    binary: `${binary}-validator`,
    releases,
    hazards,
  };
}

export const beaconVersion = {
  query: { endpoint: 'beacon', request: '/eth/v1/node/version', value: 'data.version' },
  args: ['--version'],
} as const;
