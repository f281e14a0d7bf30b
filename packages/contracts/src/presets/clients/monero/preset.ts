import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

/** It is clear-signed, and is replaced at each release. */
const HASHES = 'https://www.getmonero.org/downloads/hashes.txt';

const monero: Preset = {
  title: 'Monero',
  binary: 'monerod',
  chain_data: { paths: ['lmdb', '*/lmdb'], one_way_at: 'minor' },
  tested_with: ['Monero 0.18'],
  node_types: NODE_TYPES,
  endpoints: [
    {
      name: 'rpc',
      required: true,
      how_to_enable: 'On by default, on port 18081. Give the URL no path. The agent cannot log in to --rpc-login.',
    },
  ],
  health: {
    probes: [
      {
        get: '/get_info',
        values: {
          monero_ok: { path: 'status', equals: 'OK' },
          monero_height: 'height',
          monero_synchronized: 'synchronized',
          monero_busy_syncing: 'busy_syncing',
          // A node that is behind passes on the answer of its bootstrap daemon.
          monero_untrusted: { path: 'untrusted', default: 0 },
          monero_peers_in: 'incoming_connections_count',
          monero_peers_out: 'outgoing_connections_count',
          monero_offline: 'offline',
          monero_restricted: { path: 'restricted', default: 0 },
          monero_regtest: { path: 'nettype', equals: 'fakechain' },
        },
      },
    ],
    // A restricted port always reports no peers, and an offline node always calls itself synchronized.
    healthy_expression:
      'metrics.monero_ok == 1 && (metrics.monero_regtest == 1 || (metrics.monero_offline == 0 && ' +
      '(metrics.monero_restricted == 1 || metrics.monero_peers_in + metrics.monero_peers_out >= 1.0)))',
    // Once true, `synchronized` stays true even if the node falls behind.
    synced_expression:
      'metrics.monero_synchronized == 1 && metrics.monero_busy_syncing == 0 && metrics.monero_untrusted == 0',
    height_metric: 'monero_height',
    reference: { get: '/get_info', height: 'height', max_lag_blocks: 2 },
  },
  // Blocks come at random, two minutes apart on average. Requests wait while the node adds a batch of blocks.
  timing: { max_block_interval_seconds: 1800, startup_timeout_seconds: 1800, probe_timeout_seconds: 15 },
  budgets: { acquire_seconds: 900, stop_seconds: 600, start_seconds: 60 },
  releases: {
    github: 'monero-project/monero',
    base_url: 'https://downloads.getmonero.org/cli',
    assets: {
      'linux/amd64': 'monero-linux-x64-v{version}.tar.bz2',
      'linux/arm64': 'monero-linux-armv8-v{version}.tar.bz2',
    },
    member: 'monero-*-linux-gnu-v{version}/monerod',
    layout: 'file',
    checksums: HASHES,
    signature: {
      format: 'openpgp',
      file: HASHES,
      covers: 'checksums',
      fingerprints: ['81AC591FE9C4B65C5806AFC3F0AF4D462A0BDF92'],
      key_url: 'https://raw.githubusercontent.com/monero-project/monero/master/utils/gpg_keys/binaryfate.asc',
    },
  },
  hazards: [
    'The first start may migrate the database, which an older monerod then refuses.',
    'The health check waits for a new block, which can take several minutes.',
    'The signed list of hashes has only the newest release. An older one needs --checksum and --skip-signature.',
  ],
};

export const presets = { monero } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'monero',
    role: 'node',
    programs: ['monerod'],
    images: ['monerod', 'simple-monerod'],
    other_commands: ['exit', 'print_height', 'save', 'status', 'stop_daemon', 'sync_info', 'update', 'version'],
    options_file: { file: 'config' },
    files: {
      config: {
        path: { options: ['config-file'], defaults: ['~/.bitmonero{subdirectory}/bitmonero.conf'] },
        format: 'ini',
      },
    },
    data_dir: { options: ['data-dir'], defaults: ['~/.bitmonero'] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: '/get_info', value: 'nettype' },
        switches: { testnet: 'testnet', stagenet: 'stagenet', regtest: 'fakechain' },
        defaults: ['mainnet'],
      },
      ids: {
        mainnet: 'monero-mainnet',
        testnet: 'monero-testnet',
        stagenet: 'monero-stagenet',
        fakechain: 'monero-regtest',
      },
      variables: {
        'monero-mainnet': { port: '18081', subdirectory: '' },
        'monero-testnet': { port: '28081', subdirectory: '/testnet' },
        'monero-stagenet': { port: '38081', subdirectory: '/stagenet' },
        'monero-regtest': { port: '18081', subdirectory: '' },
      },
    },
    endpoints: {
      rpc: { port: { options: ['rpc-bind-port'], defaults: ['{port}'] }, host: { options: ['rpc-bind-ip'] } },
    },
    version: { query: { endpoint: 'rpc', request: '/get_info', value: 'version' }, args: ['--version'] },
  },
];
