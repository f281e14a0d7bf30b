import type { Recognition } from './preset.ts';

export const COMETBFT = {
  role: 'node',
  options_file: { file: 'config' },
  files: {
    config: { path: { defaults: ['{data_dir}/config/config.toml'] } },
    genesis: {
      path: { keys: ['config:genesis_file'], defaults: ['config/genesis.json'] },
      format: 'large-json',
      in_data_dir: true,
    },
    // The last signed height. The key is in another file.
    signed: {
      path: { keys: ['config:priv_validator_state_file'], defaults: ['data/priv_validator_state.json'] },
      format: 'json',
      in_data_dir: true,
    },
  },
  databases: ['data/blockstore.db', 'data/cs.wal', 'data/application.db'],
  chain: {
    name: {
      query: { endpoint: 'rpc', request: '/status', value: 'result.node_info.network' },
      keys: ['genesis:chain_id'],
    },
  },
  validator: {
    if: [
      { query: { endpoint: 'rpc', request: '/status', value: 'result.validator_info.voting_power' } },
      { options: ['priv_validator_laddr'] },
    ],
    // A jailed validator has no voting power, and a full node may have been given a validator's data.
    maybe: { keys: ['signed:height'] },
  },
  endpoints: {
    rpc: { port: { options: ['rpc.laddr'], defaults: ['26657'] } },
    metrics: {
      enabled: { options: ['instrumentation.prometheus'] },
      port: { options: ['instrumentation.prometheus_listen_addr'], defaults: ['26660'] },
      path: '/metrics',
    },
  },
} as const satisfies Partial<Recognition>;

export function sdkChain(
  preset: Recognition['preset'],
  programs: readonly string[],
  images: readonly string[],
): Recognition {
  return {
    ...COMETBFT,
    preset,
    programs,
    images,
    commands: ['start'],
    env_prefix: '{program}_',
    data_dir: {
      options: ['home'],
      defaults: ['~/.{program}', '~/.{daemon}'],
      env: ['DAEMON_HOME'],
    },
    required_files: ['config/config.toml', 'config/app.toml'],
    version: { query: { endpoint: 'rpc', request: '/abci_info', value: 'result.response.version' }, args: ['version'] },
  };
}
