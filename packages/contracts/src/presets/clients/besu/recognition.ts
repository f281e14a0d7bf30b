import { query } from '../ethereum-execution-recognition.ts';
import { executionChain } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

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
    version: { query },
  },
];
