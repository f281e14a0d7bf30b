import { executionChain, NETWORK_SWITCHES } from './ethereum-networks.ts';
import type { Recognition } from './recognition.ts';

const query = { endpoint: 'rpc', request: 'web3_clientVersion', value: 'result' } as const;
const HTTP = { port: { options: ['http.port'], defaults: ['8545'] }, host: { options: ['http.addr'] } } as const;

export const EXECUTION_CLIENTS: readonly Recognition[] = [
  {
    preset: 'geth',
    role: 'execution',
    programs: ['geth'],
    images: ['ethereum/client-go'],
    other_commands: [
      ...['account', 'attach', 'db', 'dump', 'dumpconfig', 'dumpgenesis', 'export', 'export-history', 'import'],
      ...['import-history', 'init', 'js', 'prune-history', 'removedb', 'snapshot', 'wallet'],
    ],
    fork_options: ['rollup.', 'op-network', 'tries-verify-mode', 'chapel', 'bor.'],
    env_prefix: 'GETH_',
    files: { config: { path: { options: ['config'] }, format: 'toml' } },
    data_dir: { options: ['datadir'], keys: ['config:Node.DataDir'], defaults: ['~/.ethereum{subdirectory}'] },
    databases: ['geth/chaindata'],
    chain: {
      ...executionChain({ options: ['networkid'], switches: NETWORK_SWITCHES, keys: ['config:Eth.NetworkId'] }),
      variables: {
        'ethereum-mainnet': { subdirectory: '' },
        'ethereum-sepolia': { subdirectory: '/sepolia' },
        'ethereum-holesky': { subdirectory: '/holesky' },
        'ethereum-hoodi': { subdirectory: '/hoodi' },
      },
    },
    endpoints: {
      rpc: {
        enabled: { switches: { http: 'true' }, keys: ['config:Node.HTTPHost'] },
        port: { ...HTTP.port, keys: ['config:Node.HTTPPort'] },
        host: { ...HTTP.host, keys: ['config:Node.HTTPHost'] },
      },
    },
    version: { query, args: ['version'] },
  },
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
  {
    preset: 'reth',
    role: 'execution',
    programs: ['reth'],
    images: ['paradigmxyz/reth'],
    commands: ['node'],
    data_dir: { options: ['datadir'], defaults: ['~/.local/share/reth/{network}'] },
    chain: executionChain({ options: ['chain'], switches: { dev: 'dev' }, defaults: ['mainnet'] }),
    endpoints: { rpc: { ...HTTP, enabled: { switches: { http: 'true' } } } },
    version: { query, args: ['--version'] },
  },
  {
    preset: 'erigon',
    role: 'execution',
    programs: ['erigon'],
    images: ['erigontech/erigon', 'thorax/erigon'],
    other_commands: ['import', 'init', 'seg', 'snapshots', 'support'],
    fork_options: ['rollup.'],
    options_file: { file: 'config' },
    files: { config: { path: { options: ['config'] } } },
    data_dir: { options: ['datadir'], defaults: ['~/.local/share/erigon'] },
    chain: executionChain({ options: ['chain'], defaults: ['mainnet'] }),
    endpoints: {
      rpc: { ...HTTP, enabled: { switches: { http: 'true', 'http.enabled': 'true' }, defaults: ['true'] } },
    },
    version: { query, args: ['--version'] },
  },
];
