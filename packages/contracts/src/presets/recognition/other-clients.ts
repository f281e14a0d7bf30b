import { cardanoRecognition } from '../cardano-node.ts';
import { moneroRecognition } from '../monero.ts';
import type { Recognition } from './recognition.ts';

export const OTHER_CLIENTS: readonly Recognition[] = [
  moneroRecognition,
  cardanoRecognition,
  {
    preset: 'polkadot',
    role: 'node',
    programs: ['polkadot'],
    images: ['parity/polkadot'],
    other_commands: ['benchmark', 'build-spec', 'export-blocks', 'import-blocks', 'key', 'purge-chain', 'revert'],
    data_dir: { options: ['base-path', 'd'], defaults: ['~/.local/share/polkadot'] },
    chain: {
      name: { options: ['chain'], switches: { dev: 'dev' }, defaults: ['polkadot'] },
      ids: { polkadot: 'polkadot', kusama: 'kusama', westend: 'westend', paseo: 'paseo', dev: 'polkadot-dev' },
    },
    validator: { if: [{ switches: { validator: 'true' } }] },
    endpoints: {
      rpc: { port: { options: ['rpc-port'], defaults: ['9944'] } },
      metrics: {
        enabled: { switches: { 'no-prometheus': 'false' }, defaults: ['true'] },
        port: { options: ['prometheus-port'], defaults: ['9615'] },
        path: '/metrics',
      },
    },
    version: { query: { endpoint: 'rpc', request: 'system_version', value: 'result' }, args: ['--version'] },
  },
  {
    preset: 'agave',
    role: 'node',
    programs: ['agave-validator', 'solana-validator'],
    images: ['anzaxyz/agave'],
    other_commands: ['exit', 'init', 'monitor', 'set-identity', 'set-log-filter', 'wait-for-restart-window'],
    fork_options: ['block-engine-url', 'tip-payment-program-pubkey'],
    data_dir: { options: ['ledger', 'l'], defaults: ['ledger'] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: 'getGenesisHash', value: 'result' },
        options: ['expected-genesis-hash', 'entrypoint'],
      },
      ids: {
        '5eykt4usfv8p8njdtrepy1vzqkqzkvdpkuc147dw2n9d': 'solana-mainnet',
        '4uhcvjyu9pjkvqys88urdiswhxscky3zqawwpjk2nsny': 'solana-testnet',
        etwtrabzayq6imfeykouru166vu2xqa1wcawoxpkrzbg: 'solana-devnet',
        ...Object.fromEntries(
          ['', '2', '3', '4', '5'].flatMap((number) => [
            [`entrypoint${number}.mainnet-beta.solana.com:8001`, 'solana-mainnet'],
            [`entrypoint${number}.testnet.solana.com:8001`, 'solana-testnet'],
            [`entrypoint${number}.devnet.solana.com:8001`, 'solana-devnet'],
          ]),
        ),
      },
    },
    validator: { if: [{ options: ['vote-account'] }], unless: { switches: { 'no-voting': 'true' } } },
    endpoints: { rpc: { port: { options: ['rpc-port'] }, host: { options: ['rpc-bind-address'] } } },
    version: { query: { endpoint: 'rpc', request: 'getVersion', value: 'result.solana-core' }, args: ['--version'] },
  },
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
