import type { Recognition } from './recognition.ts';

const COMETBFT = {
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

function sdkChain(preset: Recognition['preset'], programs: readonly string[], images: readonly string[]): Recognition {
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

export const COSMOS_CLIENTS: readonly Recognition[] = [
  sdkChain('gaia', ['gaiad'], ['cosmos/gaia']),
  sdkChain('osmosis', ['osmosisd'], ['osmolabs/osmosis']),
  sdkChain('celestia-app', ['celestia-appd'], ['celestiaorg/celestia-app']),
  {
    ...COMETBFT,
    preset: 'cometbft',
    programs: ['cometbft'],
    images: ['cometbft/cometbft'],
    commands: ['start', 'node', 'run'],
    env_prefix: 'CMT_',
    data_dir: { options: ['home'], env: ['CMTHOME'], defaults: ['~/.cometbft'] },
    required_files: ['config/config.toml'],
    version: { query: { endpoint: 'rpc', request: '/status', value: 'result.node_info.version' }, args: ['version'] },
  },
  {
    preset: 'celestia-node',
    role: 'node',
    programs: ['celestia'],
    images: ['celestiaorg/celestia-node'],
    commands: ['bridge', 'full', 'light'],
    other_commands: ['init', 'auth', 'config-update', 'config-remove', 'unsafe-reset-store'],
    files: { config: { path: { defaults: ['{data_dir}/config.toml'] } } },
    data_dir: { options: ['node.store'], env: ['CELESTIA_HOME'], defaults: ['~/.celestia-{command}{suffix}'] },
    chain: {
      name: { options: ['p2p.network'], defaults: ['celestia'] },
      // Not the consensus chain's ID: these nodes run another binary, and so need another profile.
      ids: {
        celestia: 'celestia-da',
        mocha: 'celestia-da-mocha',
        'mocha-4': 'celestia-da-mocha',
        arabica: 'celestia-da-arabica',
        'arabica-11': 'celestia-da-arabica',
      },
      variables: {
        'celestia-da': { suffix: '' },
        'celestia-da-mocha': { suffix: '-mocha-4' },
        'celestia-da-arabica': { suffix: '-arabica-11' },
      },
    },
    endpoints: {
      rpc: {
        port: { options: ['rpc.port'], keys: ['config:RPC.Port'], defaults: ['26658'] },
        host: { options: ['rpc.addr'], keys: ['config:RPC.Address'] },
        auth: { type: 'bearer', command: '{program} {command} auth read --node.store {data_dir}' },
      },
    },
    version: { args: ['version'] },
  },
  sdkChain('cosmos-sdk', [], []),
];
