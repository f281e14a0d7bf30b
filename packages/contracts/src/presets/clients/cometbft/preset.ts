import { COMETBFT } from '../cosmos-recognition.ts';
import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

/** It reads the RPC port, which is on by default. Metrics are off by default, and their names differ by version. */
export const cometbft: Preset = {
  title: 'CometBFT',
  binary: 'cometbft',
  tested_with: ['CometBFT v0.38.17', 'CometBFT v0.38.21', 'CometBFT v1.0.1'],
  node_types: NODE_TYPES,
  endpoints: [
    { name: 'rpc', required: true, how_to_enable: 'On by default: laddr under [rpc] in config.toml, port 26657.' },
    {
      name: 'metrics',
      required: false,
      how_to_enable:
        'Only agents before 0.3.0 need it, to check signing: prometheus = true under [instrumentation] in config.toml.',
    },
  ],
  health: {
    // Some forks answer a GET without the `result` wrapper, but a JSON-RPC response always has it.
    probes: [
      {
        rpc: 'status',
        values: {
          comet_catching_up: 'result.sync_info.catching_up',
          comet_voting_power: { path: 'result.validator_info.voting_power', default: 0 },
        },
      },
      // Forks need the last applied block. `status` has the last stored one, which is one more at a halt.
      { rpc: 'abci_info', values: { comet_height: { path: 'result.response.last_block_height', default: 0 } } },
      { rpc: 'net_info', values: { comet_peers: 'result.n_peers' } },
      // It fails during state sync.
      {
        rpc: 'validators',
        params: { per_page: '1' },
        accept_errors: [-32603],
        values: { comet_validators: { path: 'result.total', default: 0 } },
      },
    ],
    // The only validator of a chain needs no peer.
    healthy_expression: 'metrics.comet_peers >= 1 || (metrics.comet_validators == 1 && metrics.comet_voting_power > 0)',
    synced_expression: 'metrics.comet_catching_up == 0',
    // For agents that do not read commits. The last signed height appears with the process's first signature.
    ready_expression:
      'metrics.comet_voting_power == 0 || !has(metrics.cometbft_consensus_latest_block_height) || ' +
      '(has(metrics.cometbft_consensus_validator_last_signed_height) && ' +
      'metrics.cometbft_consensus_latest_block_height - metrics.cometbft_consensus_validator_last_signed_height <= 5.0)',
    height_metric: 'comet_height',
    reference: { rpc: 'status', height: 'result.sync_info.latest_block_height' },
  },
  // `abci_info` waits while the application executes a block. RPC opens only once it has loaded its stores.
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 600, probe_timeout_seconds: 15 },
  // Also for a data_dir that is `data` itself. State sync snapshots are large, and only served.
  chain_data: {
    paths: ['data', '*.db', 'cs.wal', 'upgrade-info.json'],
    exclude: ['data/snapshots', 'snapshots'],
    one_way_at: 'fork',
  },
  budgets: { stop_seconds: 120, start_seconds: 60 },
  releases: {
    github: 'cometbft/cometbft',
    assets: {
      'linux/amd64': 'cometbft_{version}_linux_amd64.tar.gz',
      'linux/arm64': 'cometbft_{version}_linux_arm64.tar.gz',
    },
    member: 'cometbft',
    checksums: 'SHA256SUMS-{version}.txt',
    image: 'cometbft/cometbft:v{version}',
    // After v1.0.1, the project went on with v0.39.
    versions: { retired: ['1.0', '2.0'] },
  },
  hazards: [],
};

export const presets = { cometbft } as const;

export const recognitions: readonly Recognition[] = [
  {
    ...COMETBFT,
    preset: 'cometbft',
    programs: ['cometbft'],
    images: ['cometbft/cometbft'],
    commands: ['start', 'node', 'run'],
    env_prefix: 'CMT_',
    data_dir: { options: ['home'], env: ['CMTHOME'], defaults: ['~/.cometbft'] },
    required_files: ['config/config.toml'],
    version: {
      go_module: 'github.com/cometbft/cometbft',
      query: { endpoint: 'rpc', request: '/status', value: 'result.node_info.version' },
      args: ['version'],
    },
  },
];
