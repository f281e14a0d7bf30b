import { executionClient } from '../ethereum-execution-preset.ts';
import type { Preset } from '../preset.ts';

const besu: Preset = {
  ...executionClient('Start Besu with --rpc-http-enabled. It listens on port 8545.'),
  title: 'Besu',
  binary: 'besu',
  chain_data: { paths: ['database', 'caches', 'DATABASE_METADATA.json', 'VERSION_METADATA.json'] },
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
