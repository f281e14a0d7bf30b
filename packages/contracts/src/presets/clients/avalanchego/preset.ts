import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const avalanchego: Preset = {
  title: 'AvalancheGo',
  binary: 'avalanchego',
  chain_data: { paths: ['db', 'chainData'] },
  tested_with: ['AvalancheGo v1.13.5'],
  node_types: NODE_TYPES,
  endpoints: [{ name: 'rpc', required: true, how_to_enable: 'On by default, on port 9650. Give the URL no path.' }],
  health: {
    probes: [
      {
        get: '/ext/health',
        accept_statuses: [503],
        values: {
          avalanche_healthy: 'healthy',
          avalanche_peers: 'checks.network.message.connectedPeers',
          // The first report, which has no peers yet, lacks this list. That makes the node count as still starting.
          avalanche_bootstrapping: { path: 'checks.bootstrapped.message', type: 'count' },
          // A chain reports no height while it bootstraps. -1 is an unknown height; 0 would look like lost data.
          avalanche_c_height: { path: 'checks.C.message.engine.consensus.lastAcceptedHeight', default: -1 },
        },
      },
      { get: '/ext/health/readiness', accept_statuses: [503], values: { avalanche_bootstrapped: 'healthy' } },
    ],
    // Its own checks include its minimum of peers. They fail until it has bootstrapped, which is not a fault.
    healthy_expression:
      'metrics.avalanche_healthy == 1 || (metrics.avalanche_bootstrapping > 0 ? metrics.avalanche_peers >= 1 : false)',
    synced_expression: 'metrics.avalanche_bootstrapped == 1',
    height_metric: 'avalanche_c_height',
  },
  // The node renews its health report every 30 s by default.
  timing: { max_block_interval_seconds: 300, health_wait_seconds: 120, startup_timeout_seconds: 600 },
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  releases: {
    github: 'ava-labs/avalanchego',
    assets: {
      'linux/amd64': 'avalanchego-linux-amd64-v{version}.tar.gz',
      'linux/arm64': 'avalanchego-linux-arm64-v{version}.tar.gz',
    },
    member: 'avalanchego-v{version}/avalanchego',
    signature: {
      format: 'openpgp',
      file: '{asset}.sig',
      covers: 'asset',
      key_url: 'https://downloads.avax.network/avalanchego.gpg.key',
    },
    image: 'avaplatform/avalanchego:v{version}',
  },
  hazards: ["A VM plugin must speak the node's RPCChainVM protocol version. List new plugins in the manifest's files."],
};

export const presets = { avalanchego } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'avalanchego',
    role: 'node',
    programs: ['avalanchego'],
    images: ['avaplatform/avalanchego'],
    env_prefix: 'AVAGO_',
    options_file: { file: 'config' },
    files: { config: { path: { options: ['config-file'] } } },
    data_dir: { options: ['data-dir', 'db-dir'], defaults: ['~/.avalanchego'] },
    chain: {
      name: { options: ['network-id'], defaults: ['mainnet'] },
      ids: {
        mainnet: 'avalanche-mainnet',
        1: 'avalanche-mainnet',
        fuji: 'avalanche-fuji',
        testnet: 'avalanche-fuji',
        5: 'avalanche-fuji',
        local: 'avalanche-local',
      },
    },
    // Every node has a staking key. Only the chain knows whether it is staked.
    validator: { maybe: { defaults: ['true'] } },
    endpoints: { rpc: { port: { options: ['http-port'], defaults: ['9650'] }, host: { options: ['http-host'] } } },
    version: { args: ['--version'] },
  },
];
