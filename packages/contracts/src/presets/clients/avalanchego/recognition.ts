import type { Recognition } from '../recognition.ts';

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
