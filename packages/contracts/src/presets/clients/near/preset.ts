import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const near: Preset = {
  title: 'nearcore (NEAR)',
  binary: 'neard',
  chain_data: { paths: ['data', 'hot-data', 'cold-data'], signs_in_database: true, one_way_at: 'minor' },
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [{ name: 'rpc', required: true, how_to_enable: 'On by default, on port 3030.' }],
  health: {
    probes: [
      {
        rpc: 'status',
        values: { near_height: 'result.sync_info.latest_block_height', near_syncing: 'result.sync_info.syncing' },
      },
      { rpc: 'network_info', values: { near_peers: 'result.num_active_peers' } },
    ],
    healthy_expression: 'metrics.near_peers >= 1',
    synced_expression: 'metrics.near_syncing == 0',
    height_metric: 'near_height',
    reference: { rpc: 'status', height: 'result.sync_info.latest_block_height', max_lag_blocks: 50 },
  },
  // A rollback at the timeout would interrupt a migration.
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 21_600 },
  budgets: { acquire_seconds: 900, stop_seconds: 120, start_seconds: 60 },
  // Outside containers, operators build it from source.
  releases: { tag: '{version}', image: 'nearprotocol/nearcore:{version}', versions: { listed_in: 'near/nearcore' } },
  hazards: [
    'The first start may migrate the database, and an interrupted migration cannot be resumed. ' +
      'If the release notes say DATABASE_UPGRADE: TRUE, set migration_type: breaking.',
  ],
};

export const presets = { near } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'near',
    role: 'node',
    programs: ['neard'],
    images: ['nearprotocol/nearcore'],
    commands: ['run'],
    files: {
      config: { path: { defaults: ['{data_dir}/config.json'] } },
      genesis: { path: { defaults: ['{data_dir}/genesis.json'] }, format: 'large-json' },
    },
    data_dir: { options: ['home'], env: ['NEAR_HOME'], defaults: ['~/.near'] },
    chain: {
      name: { query: { endpoint: 'rpc', request: '/status', value: 'chain_id' }, keys: ['genesis:chain_id'] },
      ids: { mainnet: 'near-mainnet', testnet: 'near-testnet' },
    },
    validator: {
      if: [{ query: { endpoint: 'rpc', request: '/status', value: 'validator_account_id' } }],
      maybe: { exists: { path: '{data_dir}/validator_key.json' } },
    },
    endpoints: { rpc: { port: { options: ['rpc-addr'], keys: ['config:rpc.addr'], defaults: ['3030'] } } },
    version: { query: { endpoint: 'rpc', request: '/status', value: 'version.version' }, args: ['--version'] },
  },
];
