import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

// The legacy tracing system, which older config files select, has other names for the same series.
const PEERS = 'metrics.cardano_node_metrics_peerSelection_Hot_int';

const LEGACY_PEERS = 'metrics.cardano_node_metrics_peerSelection_hot';

const DELAY = 'metrics.cardano_node_metrics_blockfetchclient_blockdelay_real';

const LEGACY_DELAY = 'metrics.cardano_node_metrics_blockfetchclient_blockdelay_s';

const cardanoNode: Preset = {
  title: 'cardano-node',
  binary: 'cardano-node',
  chain_data: { paths: ['immutable', 'volatile', 'ledger', 'lmdb', 'lsm', 'gsm', 'clean'] },
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [
    {
      name: 'metrics',
      required: true,
      how_to_enable:
        'The published config files serve it on port 12798, with the backend "PrometheusSimple suffix 127.0.0.1 12798" ' +
        'in TraceOptions, or with hasPrometheus for legacy tracing.',
    },
  ],
  // The node has no HTTP API, so this reads Prometheus metrics.
  health: {
    healthy_expression: `has(${LEGACY_PEERS}) ? ${LEGACY_PEERS} >= 1 : ${PEERS} >= 1`,
    // The age of the last block when it arrived. The series appears with the first block that is under 20 s old.
    synced_expression: `(has(${DELAY}) && ${DELAY} <= 60.0) || (has(${LEGACY_DELAY}) && ${LEGACY_DELAY} <= 60.0)`,
    height_metric: 'cardano_node_metrics_blockNum_int',
  },
  // Blocks come at random, 20 s apart on average. A replay of the ledger takes hours.
  timing: { max_block_interval_seconds: 600, health_wait_seconds: 120, startup_timeout_seconds: 21_600 },
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  releases: {
    github: 'IntersectMBO/cardano-node',
    tag: '{version}',
    assets: {
      'linux/amd64': 'cardano-node-{version}-linux-amd64.tar.gz',
      'linux/arm64': 'cardano-node-{version}-linux-arm64.tar.gz',
    },
    member: 'bin/cardano-node',
    layout: 'file',
    checksums: 'cardano-node-{version}-sha256sums.txt',
    image: 'ghcr.io/intersectmbo/cardano-node:{version}',
  },
  hazards: [
    'A release with a new ledger format replays the chain at its first start, which takes hours. So does its rollback.',
    'A release may need new config and genesis files. They are in the share directory of its archive.',
    "The health check does not see whether a block producer forges. Upgrade it between the pool's leader slots.",
  ],
};

export const presets = { 'cardano-node': cardanoNode } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'cardano-node',
    role: 'node',
    programs: ['cardano-node'],
    images: ['cardano-node'],
    // Options of the Haskell runtime, `+RTS … -RTS`, often come before `run`.
    other_commands: ['trace-documentation', 'version'],
    files: { config: { path: { options: ['config'], defaults: ['configuration/cardano/mainnet-config.json'] } } },
    data_dir: {
      options: ['database-path', 'volatile-database-path'],
      keys: ['config:DatabasePath'],
      defaults: ['mainnet/db'],
    },
    chain: {
      name: { keys: ['config:ShelleyGenesisHash'] },
      ids: {
        '1a3be38bcbb7911969283716ad7aa550250226b76a61fc51cc9a9a35d9276d81': 'cardano-mainnet',
        '162d29c4e1cf6b8a84f2d692e67a3ac6bc7851bc3e6e4afe64d15778bed8bd86': 'cardano-preprod',
        '363498d1024f84bb39d3fa9593ce391483cb40d479b87233f868d6e57c3a400d': 'cardano-preview',
      },
    },
    // A standby that starts as non-producing has the keys too, and forges after a signal.
    validator: { if: [{ options: ['shelley-operational-certificate', 'bulk-credentials-file'] }] },
    endpoints: {
      metrics: {
        port: {
          keys: ['config:TraceOptions..backends', 'config:hasPrometheus'],
          pattern: String.raw`(?:PrometheusSimple[^,]* |^[^,]+,)(\d+)(?:,|$)`,
        },
        path: '/metrics',
      },
    },
    version: { args: ['--version'] },
  },
];
