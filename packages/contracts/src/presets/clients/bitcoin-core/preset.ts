import { coreRecognition } from '../bitcoin-recognition.ts';
import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

export const bitcoinCore: Preset = {
  title: 'Bitcoin Core',
  binary: 'bitcoind',
  chain_data: { paths: ['blocks', 'chainstate', 'indexes', '*/blocks', '*/chainstate', '*/indexes'] },
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [
    {
      name: 'rpc',
      required: true,
      how_to_enable: 'On by default. The agent needs the .cookie file in the data directory, or a user and password.',
    },
  ],
  health: {
    probes: [
      {
        rpc: 'getblockchaininfo',
        values: {
          core_blocks: 'result.blocks',
          core_headers: 'result.headers',
          core_initial_download: 'result.initialblockdownload',
          core_regtest: { path: 'result.chain', equals: 'regtest' },
        },
      },
      {
        rpc: 'getnetworkinfo',
        values: { core_peers: 'result.connections', core_network_active: 'result.networkactive' },
      },
    ],
    healthy_expression: 'metrics.core_network_active == 1 && (metrics.core_peers >= 1 || metrics.core_regtest == 1)',
    // `initialblockdownload` is false once the tip is less than a day old.
    synced_expression: 'metrics.core_initial_download == 0 && metrics.core_headers - metrics.core_blocks <= 1.0',
    height_metric: 'core_blocks',
    reference: { rpc: 'getblockcount', height: 'result', max_lag_blocks: 2 },
  },
  // Blocks come at random, ten minutes apart on average. A pause of two hours happens about once in three years.
  timing: { max_block_interval_seconds: 7200, startup_timeout_seconds: 1800 },
  // The project's unit counts as starting until the block index is loaded.
  budgets: { stop_seconds: 600, start_seconds: 900 },
  releases: {
    base_url: 'https://bitcoincore.org/bin/bitcoin-core-{version}',
    assets: {
      'linux/amd64': 'bitcoin-{version}-x86_64-linux-gnu.tar.gz',
      'linux/arm64': 'bitcoin-{version}-aarch64-linux-gnu.tar.gz',
    },
    member: 'bitcoin-{version}/bin/bitcoind',
    layout: 'file',
    checksums: 'SHA256SUMS',
    // Many builders sign the list, and the operator chooses whom to trust.
    signature: { format: 'openpgp', file: 'SHA256SUMS.asc', covers: 'checksums' },
    versions: { listed_in: 'bitcoin/bitcoin', two_numbers_from: 22 },
  },
  hazards: [
    'An agent of 0.2.0 cannot tell a fork such as Bitcoin Knots from the original, and would replace it.',
    'The stop may take minutes, and the first start after a very old version may migrate the data directory.',
    'The health check waits for a new block, which can take many minutes.',
  ],
};

export const presets = { 'bitcoin-core': bitcoinCore } as const;

export const recognitions: readonly Recognition[] = [
  coreRecognition('bitcoin-core', 'bitcoin', {
    main: { id: 'bitcoin-mainnet', port: '8332', subdirectory: '' },
    test: { id: 'bitcoin-testnet3', port: '18332', subdirectory: '/testnet3' },
    testnet4: { id: 'bitcoin-testnet4', port: '48332', subdirectory: '/testnet4' },
    signet: { id: 'bitcoin-signet', port: '38332', subdirectory: '/signet' },
    regtest: { id: 'bitcoin-regtest', port: '18443', subdirectory: '/regtest' },
  }),
];
