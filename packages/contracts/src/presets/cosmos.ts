import { NODE_TYPES, type Preset } from './preset.ts';

const DOUBLE_SIGN_CHECK =
  'A validator with double_sign_check_height above 0 exits until that many blocks have passed. ' +
  'Set budgets.tolerated_restarts and budgets.start_seconds for it.';

/** It reads the RPC port, which is on by default. Metrics are off by default, and their names differ by version. */
export const cometbft: Preset = {
  title: 'CometBFT',
  binary: 'cometbft',
  tested_with: ['CometBFT v0.38.17', 'CometBFT v1.0.1'],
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
  // `abci_info` waits while the application executes a block.
  timing: { max_block_interval_seconds: 60, probe_timeout_seconds: 15 },
  // Also for a data_dir that is `data` itself. State sync snapshots are large, and only served.
  chain_data: {
    paths: ['data', '*.db', 'cs.wal', 'upgrade-info.json'],
    exclude: ['data/snapshots', 'snapshots'],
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
  },
  hazards: [DOUBLE_SIGN_CHECK],
};

const { binary: _, ...anyBinary } = cometbft;

export const cosmosSdk: Preset = {
  ...anyBinary,
  title: 'Any Cosmos SDK chain',
  tested_with: ['a Cosmos SDK v0.54 chain'],
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  releases: {},
  has_governance: true,
  hazards: [
    "The binary of a governance upgrade fails before the plan's height, and the old one fails after it. " +
      'Declare such an upgrade as a fork.',
    DOUBLE_SIGN_CHECK,
  ],
};

export const gaia: Preset = {
  ...cosmosSdk,
  title: 'Gaia (Cosmos Hub)',
  binary: 'gaiad',
  tested_with: [],
  releases: {
    github: 'cosmos/gaia',
    assets: { 'linux/amd64': 'gaiad-v{version}-linux-amd64' },
    checksums: 'SHA256SUMS-v{version}.txt',
  },
};

export const osmosis: Preset = {
  ...cosmosSdk,
  title: 'Osmosis',
  binary: 'osmosisd',
  tested_with: [],
  releases: {
    github: 'osmosis-labs/osmosis',
    assets: { 'linux/amd64': 'osmosisd-{version}-linux-amd64', 'linux/arm64': 'osmosisd-{version}-linux-arm64' },
    checksums: 'sha256sum.txt',
    image: 'osmolabs/osmosis:{version}',
  },
};

export const celestiaApp: Preset = {
  ...cosmosSdk,
  title: 'celestia-app',
  binary: 'celestia-appd',
  switches_by_itself: true,
  tested_with: [],
  releases: {
    github: 'celestiaorg/celestia-app',
    assets: { 'linux/amd64': 'celestia-app_Linux_x86_64.tar.gz', 'linux/arm64': 'celestia-app_Linux_arm64.tar.gz' },
    member: 'celestia-appd',
    checksums: 'checksums.txt',
  },
  hazards: [
    'The binary contains earlier application versions and switches by itself. ' +
      'Install it before the upgrade height, as an ordinary rollout and not as a fork.',
    DOUBLE_SIGN_CHECK,
  ],
};
