import { NODE_TYPES, type Preset } from './preset.ts';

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

export const query = { endpoint: 'rpc', request: 'web3_clientVersion', value: 'result' } as const;

export const HTTP = { port: { options: ['http.port'], defaults: ['8545'] }, host: { options: ['http.addr'] } } as const;
