import { executionClient } from '../ethereum-execution-preset.ts';
import type { Preset } from '../preset.ts';

const nethermind: Preset = {
  ...executionClient('Set JsonRpc.Enabled to true. It listens on port 8545.'),
  title: 'Nethermind',
  binary: 'nethermind',
  chain_data: { paths: ['nethermind_db', 'mainnet', 'sepolia', 'hoodi', 'gnosis'] },
  releases: {
    github: 'NethermindEth/nethermind',
    tag: '{version}',
    assets: {
      'linux/amd64': 'nethermind-{version}-*-linux-x64.zip',
      'linux/arm64': 'nethermind-{version}-*-linux-arm64.zip',
    },
    member: 'nethermind',
    layout: 'directory',
    signature: {
      format: 'openpgp',
      file: '{asset}.asc',
      covers: 'asset',
      fingerprints: ['AD1279765093C6759CD8A40024A774616F1E617E'],
    },
    image: 'nethermind/nethermind:{version}',
  },
  hazards: [],
};

export const presets = { nethermind } as const;
