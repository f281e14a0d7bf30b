import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const celestiaNode: Preset = {
  title: 'celestia-node',
  binary: 'celestia',
  tested_with: [],
  node_types: [...NODE_TYPES, 'bridge', 'light'],
  endpoints: [
    {
      name: 'rpc',
      required: true,
      how_to_enable: 'On by default, on port 26658. The agent needs the token that "celestia TYPE auth read" prints.',
    },
  ],
  // Peers are not read, because that needs an admin token.
  health: {
    probes: [
      {
        rpc: 'header.SyncState',
        values: {
          celestia_height: 'result.height',
          celestia_target: 'result.to_height',
          // The field is a message, and is absent without an error.
          celestia_sync_ok: { path: 'result.error', equals: '', default: 1 },
        },
      },
    ],
    healthy_expression: 'metrics.celestia_height > 0 && metrics.celestia_sync_ok == 1',
    synced_expression: 'metrics.celestia_height > 0 && metrics.celestia_target - metrics.celestia_height <= 5.0',
    height_metric: 'celestia_height',
  },
  timing: { max_block_interval_seconds: 120, startup_timeout_seconds: 600 },
  budgets: { acquire_seconds: 900, stop_seconds: 180, start_seconds: 60 },
  releases: {
    github: 'celestiaorg/celestia-node',
    assets: { 'linux/amd64': 'celestia-node_Linux_x86_64.tar.gz', 'linux/arm64': 'celestia-node_Linux_arm64.tar.gz' },
    member: 'celestia',
    checksums: 'checksums.txt',
    image: 'ghcr.io/celestiaorg/celestia-node:v{version}',
    versions: { networks: ['mocha', 'arabica', 'corto'] },
  },
  hazards: ['A release may need "celestia TYPE config-update". Run it as a hook, and check your own values after it.'],
};

export const presets = { 'celestia-node': celestiaNode } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'celestia-node',
    role: 'node',
    programs: ['celestia'],
    images: ['celestiaorg/celestia-node'],
    commands: ['bridge', 'full', 'light'],
    other_commands: ['init', 'auth', 'config-update', 'config-remove', 'unsafe-reset-store'],
    files: { config: { path: { defaults: ['{data_dir}/config.toml'] } } },
    data_dir: { options: ['node.store'], env: ['CELESTIA_HOME'], defaults: ['~/.celestia-{command}{suffix}'] },
    chain: {
      name: { options: ['p2p.network'], defaults: ['celestia'] },
      // Not the consensus chain's ID: these nodes run another binary, and so need another profile.
      ids: {
        celestia: 'celestia-da',
        mocha: 'celestia-da-mocha',
        'mocha-4': 'celestia-da-mocha',
        arabica: 'celestia-da-arabica',
        'arabica-11': 'celestia-da-arabica',
      },
      variables: {
        'celestia-da': { suffix: '' },
        'celestia-da-mocha': { suffix: '-mocha-4' },
        'celestia-da-arabica': { suffix: '-arabica-11' },
      },
    },
    endpoints: {
      rpc: {
        port: { options: ['rpc.port'], keys: ['config:RPC.Port'], defaults: ['26658'] },
        host: { options: ['rpc.addr'], keys: ['config:RPC.Address'] },
        auth: { type: 'bearer', command: '{program} {command} auth read --node.store {data_dir}' },
      },
    },
    version: { args: ['version'] },
  },
];
