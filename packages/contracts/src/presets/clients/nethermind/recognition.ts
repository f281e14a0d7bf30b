import { query } from '../ethereum-execution-recognition.ts';
import { executionChain } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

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
    version: { query, args: ['--version'] },
  },
];
