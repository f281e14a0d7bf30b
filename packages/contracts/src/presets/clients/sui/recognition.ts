import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'sui',
    role: 'node',
    programs: ['sui-node'],
    images: ['mysten/sui-node'],
    files: { config: { path: { options: ['config-path'] }, format: 'yaml' } },
    data_dir: { keys: ['config:db-path'] },
    chain: {
      name: { query: { endpoint: 'rpc', request: 'sui_getChainIdentifier', value: 'result' } },
      ids: { '35834a8a': 'sui-mainnet', '4c78adac': 'sui-testnet' },
    },
    validator: { if: [{ keys: ['config:consensus-config.db-path'] }] },
    endpoints: {
      rpc: { port: { keys: ['config:json-rpc-address'], defaults: ['9000'] } },
      metrics: { port: { keys: ['config:metrics-address'], defaults: ['9184'] }, path: '/metrics' },
    },
    version: { args: ['--version'] },
  },
];
