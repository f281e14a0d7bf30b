import { clientVersion, executionChain, executionClient } from '../ethereum.ts';
import { ASC_SIGNATURE, type Preset, type Recognition } from '../preset.ts';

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
    signature: { ...ASC_SIGNATURE, fingerprints: ['AD1279765093C6759CD8A40024A774616F1E617E'] },
    image: 'nethermind/nethermind:{version}',
  },
  hazards: [],
};

export const presets = { nethermind } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'nethermind',
    role: 'execution',
    programs: ['nethermind', 'Nethermind.Runner'],
    images: ['nethermind/nethermind'],
    files: { config: { path: { options: ['config', 'c'], env: ['NETHERMIND_CONFIG'] }, format: 'json' } },
    data_dir: {
      options: ['data-dir', 'datadir', 'dd', 'db-dir', 'baseDbPath', 'Init.BaseDbPath'],
      env: ['NETHERMIND_INITCONFIG_BASEDBPATH'],
      keys: ['config:Init.BaseDbPath'],
    },
    chain: executionChain({ options: ['config', 'c'], env: ['NETHERMIND_CONFIG'], defaults: ['mainnet'] }),
    endpoints: {
      rpc: {
        // The configs that it ships for these networks turn it on.
        enabled: { options: ['JsonRpc.Enabled', 'jsonrpc-enabled'], defaults: ['true'] },
        port: {
          options: ['JsonRpc.Port', 'jsonrpc-port'],
          env: ['NETHERMIND_JSONRPCCONFIG_PORT'],
          keys: ['config:JsonRpc.Port'],
          defaults: ['8545'],
        },
        host: { options: ['JsonRpc.Host', 'jsonrpc-host'], keys: ['config:JsonRpc.Host'] },
      },
    },
    version: { query: clientVersion, args: ['--version'] },
  },
];
