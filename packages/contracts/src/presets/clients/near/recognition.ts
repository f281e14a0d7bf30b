import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'near',
    role: 'node',
    programs: ['neard'],
    images: ['nearprotocol/nearcore'],
    commands: ['run'],
    files: {
      config: { path: { defaults: ['{data_dir}/config.json'] } },
      genesis: { path: { defaults: ['{data_dir}/genesis.json'] }, format: 'large-json' },
    },
    data_dir: { options: ['home'], env: ['NEAR_HOME'], defaults: ['~/.near'] },
    chain: {
      name: { query: { endpoint: 'rpc', request: '/status', value: 'chain_id' }, keys: ['genesis:chain_id'] },
      ids: { mainnet: 'near-mainnet', testnet: 'near-testnet' },
    },
    validator: {
      if: [{ query: { endpoint: 'rpc', request: '/status', value: 'validator_account_id' } }],
      maybe: { exists: { path: '{data_dir}/validator_key.json' } },
    },
    endpoints: { rpc: { port: { options: ['rpc-addr'], keys: ['config:rpc.addr'], defaults: ['3030'] } } },
    version: { query: { endpoint: 'rpc', request: '/status', value: 'version.version' }, args: ['--version'] },
  },
];
