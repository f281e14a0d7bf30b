import { clientVersion, executionChain, executionClient } from '../ethereum.ts';
import type { Preset, Recognition } from '../preset.ts';

const besu: Preset = {
  ...executionClient('Start Besu with --rpc-http-enabled. It listens on port 8545.'),
  title: 'Besu',
  binary: 'besu',
  // With a genesis file of its own, it refuses every downgrade.
  chain_data: {
    paths: ['database', 'caches', 'DATABASE_METADATA.json', 'VERSION_METADATA.json'],
    one_way_at: 'release',
  },
  releases: {
    github: 'besu-eth/besu',
    tag: '{version}',
    assets: { 'linux/amd64': 'besu-{version}.tar.gz', 'linux/arm64': 'besu-{version}.tar.gz' },
    member: 'besu-{version}/bin/besu',
    layout: 'directory',
    checksums: '{asset}.sha256',
    image: 'hyperledger/besu:{version}',
  },
  hazards: ['A release may need a newer Java than the host has.'],
};

export const presets = { besu } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'besu',
    role: 'execution',
    programs: ['besu'],
    start_script: { main_class: 'org.hyperledger.besu.Besu' },
    images: ['hyperledger/besu'],
    other_commands: ['blocks', 'operator', 'password', 'public-key', 'rlp', 'storage', 'validate-config'],
    env_prefix: 'BESU_',
    options_file: { file: 'config' },
    files: { config: { path: { options: ['config-file'] }, format: 'toml' } },
    data_dir: { options: ['data-path'] },
    chain: executionChain({ options: ['network', 'genesis-file'], defaults: ['mainnet'] }),
    endpoints: {
      rpc: {
        enabled: { switches: { 'rpc-http-enabled': 'true' } },
        port: { options: ['rpc-http-port'], defaults: ['8545'] },
        host: { options: ['rpc-http-host'] },
      },
    },
    version: { query: clientVersion },
  },
];
