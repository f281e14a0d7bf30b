import { HTTP, query } from '../ethereum-execution-recognition.ts';
import { executionChain, FORK_CHAINS, NETWORK_SWITCHES } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'geth',
    role: 'execution',
    programs: ['geth'],
    images: ['ethereum/client-go'],
    other_commands: [
      ...['account', 'attach', 'db', 'dump', 'dumpconfig', 'dumpgenesis', 'export', 'export-history', 'import'],
      ...['import-history', 'init', 'js', 'prune-history', 'removedb', 'snapshot', 'wallet'],
    ],
    // op-geth's v1.101411.0 is based on v1.14.11.
    fork_banner: String.raw`\bv?1\.\d{6}\.|\b(op-geth|core-?geth|bnb-chain/bsc)(:|@|$)`,
    fork_chains: FORK_CHAINS,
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
];
