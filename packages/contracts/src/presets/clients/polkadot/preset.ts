import { ASC_SIGNATURE, NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const polkadot: Preset = {
  title: 'Polkadot',
  binary: 'polkadot',
  chain_data: { paths: ['chains/*/db', 'chains/*/paritydb'], signs_in_database: true },
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [
    { name: 'rpc', required: true, how_to_enable: 'On by default, on port 9944.' },
    {
      name: 'metrics',
      required: false,
      how_to_enable: "On by default, on port 9615. A validator's votes are read there.",
    },
  ],
  health: {
    probes: [
      {
        rpc: 'system_health',
        values: {
          substrate_peers: 'result.peers',
          substrate_syncing: 'result.isSyncing',
          substrate_needs_peers: 'result.shouldHavePeers',
        },
      },
      { rpc: 'chain_getHeader', values: { substrate_best: 'result.number' } },
    ],
    healthy_expression: 'metrics.substrate_peers >= 1 || metrics.substrate_needs_peers == 0',
    synced_expression: 'metrics.substrate_syncing == 0',
    height_metric: 'substrate_best',
    reference: { rpc: 'chain_getHeader', height: 'result.number' },
  },
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 600 },
  budgets: { acquire_seconds: 900, stop_seconds: 120, start_seconds: 60 },
  releases: {
    github: 'paritytech/polkadot-sdk',
    // A version is a name such as stable2512-2.
    tag: 'polkadot-{version}',
    assets: { 'linux/amd64': 'polkadot' },
    files: ['polkadot-prepare-worker', 'polkadot-execute-worker'].map((path) => ({
      path,
      assets: { 'linux/amd64': path },
    })),
    checksums: '{asset}.sha256',
    signature: {
      ...ASC_SIGNATURE,
      fingerprints: ['90BD75EBBB8E95CB3DA6078F94A4029AB4B35DAE', '9D4B2B6EB8F97156D19669A9FF0812D491B96798'],
    },
    image: 'parity/polkadot:{version}',
    versions: {
      names: {
        stable2407: '1.15',
        stable2409: '1.16',
        stable2412: '1.17',
        stable2503: '1.18',
        stable2506: '1.19',
        stable2509: '1.20',
        stable2512: '1.21',
        stable2603: '1.22',
        stable2606: '1.24',
        stable2609: '1.25',
        stable2612: '1.26',
      },
    },
  },
  hazards: ['The two workers must have the same version as the node. A manifest must list them in its files.'],
};

export const presets = { polkadot } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'polkadot',
    role: 'node',
    programs: ['polkadot'],
    images: ['parity/polkadot'],
    other_commands: ['benchmark', 'build-spec', 'export-blocks', 'import-blocks', 'key', 'purge-chain', 'revert'],
    files_option: 'workers-path',
    data_dir: { options: ['base-path', 'd'], defaults: ['~/.local/share/polkadot'] },
    chain: {
      name: { options: ['chain'], switches: { dev: 'dev' }, defaults: ['polkadot'] },
      ids: { polkadot: 'polkadot', kusama: 'kusama', westend: 'westend', paseo: 'paseo', dev: 'polkadot-dev' },
    },
    validator: { if: [{ switches: { validator: 'true' } }] },
    endpoints: {
      rpc: { port: { options: ['rpc-port'], defaults: ['9944'] } },
      metrics: {
        enabled: { switches: { 'no-prometheus': 'false' }, defaults: ['true'] },
        port: { options: ['prometheus-port'], defaults: ['9615'] },
        path: '/metrics',
      },
    },
    version: { query: { endpoint: 'rpc', request: 'system_version', value: 'result' }, args: ['--version'] },
  },
];
