import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const sui: Preset = {
  title: 'Sui',
  binary: 'sui-node',
  chain_data: { paths: ['*'], signs_in_database: true },
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [{ name: 'metrics', required: true, how_to_enable: 'On by default, on port 9184.' }],
  // Validators serve no JSON-RPC, so this reads Prometheus metrics.
  health: {
    healthy_expression: 'metrics.sui_network_peers >= 1',
    // There are about four checkpoints a second.
    synced_expression:
      'metrics.last_executed_checkpoint > 0 && ' +
      'metrics.highest_known_checkpoint - metrics.last_executed_checkpoint <= 100.0',
    height_metric: 'last_executed_checkpoint',
  },
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 900 },
  budgets: { acquire_seconds: 1800, stop_seconds: 180, start_seconds: 60 },
  // Each network has its own releases, so a version is a whole tag such as mainnet-v1.45.3.
  releases: {
    tag: '{version}',
    image: 'mysten/sui-node:{version}',
    versions: { listed_in: 'MystenLabs/sui', prefixes: ['mainnet', 'testnet', 'devnet'] },
  },
  hazards: ["After the network's protocol version has risen, an older binary cannot run, which prevents a rollback."],
};

export const presets = { sui } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'sui',
    role: 'node',
    programs: ['sui-node'],
    images: ['mysten/sui-node'],
    files: { config: { path: { options: ['config-path'] }, format: 'yaml' } },
    data_dir: { keys: ['config:db-path'] },
    chain: {
      name: { query: { endpoint: 'rpc', request: 'sui_getChainIdentifier', value: 'result' } },
      ids: { '35834a8a': 'sui-mainnet', '4c78adac': 'sui-testnet' },
    },
    validator: { if: [{ keys: ['config:consensus-config.db-path'] }] },
    endpoints: {
      rpc: { port: { keys: ['config:json-rpc-address'], defaults: ['9000'] } },
      metrics: { port: { keys: ['config:metrics-address'], defaults: ['9184'] }, path: '/metrics' },
    },
    version: { args: ['--version'] },
  },
];
