import { beaconChain, NETWORK_SWITCHES, validatorChain } from './ethereum-networks.ts';
import type { EndpointRecognition, Recognition } from './recognition.ts';

const version = {
  query: { endpoint: 'beacon', request: '/eth/v1/node/version', value: 'data.version' },
  args: ['--version'],
} as const;

const LIGHTHOUSE = {
  preset: 'lighthouse',
  programs: ['lighthouse'],
  images: ['sigp/lighthouse'],
  data_dir: { options: ['datadir', 'd', 'validators-dir'], defaults: ['~/.lighthouse/{network}', '~/.lighthouse'] },
  version,
} as const;

const PRYSM = {
  self_updating: ['prysm.sh'],
  options_file: { file: 'config' },
  files: { config: { path: { options: ['config-file'] }, format: 'yaml' } },
  data_dir: { options: ['datadir'], defaults: ['~/.eth2'] },
  version,
} as const;

const TEKU = {
  preset: 'teku',
  programs: ['teku'],
  start_script: { main_class: 'tech.pegasys.teku.Teku' },
  images: ['consensys/teku'],
  env_prefix: 'TEKU_',
  options_file: { file: 'config' },
  files: { config: { path: { options: ['config-file', 'c'] }, format: 'yaml' } },
  data_dir: { options: ['data-base-path', 'data-path'], defaults: ['~/.local/share/teku'] },
  version,
} as const;

const NIMBUS = {
  options_file: { file: 'config' },
  files: { config: { path: { options: ['config-file'] }, format: 'toml' } },
  version,
} as const;

const LODESTAR = {
  preset: 'lodestar',
  programs: ['lodestar'],
  start_script: {},
  images: ['chainsafe/lodestar'],
  env_prefix: 'LODESTAR_',
  options_file: { file: 'config' },
  files: { config: { path: { options: ['rcConfig'] } } },
  data_dir: { options: ['dataDir', 'data-dir'], defaults: ['~/.local/share/lodestar/{network}'] },
  version,
} as const;

const TEKU_VALIDATOR = ['validator-client', 'vc'];

const TEKU_KEYMANAGER: EndpointRecognition = {
  enabled: { switches: { 'validator-api-enabled': 'true' } },
  port: { options: ['validator-api-port'], defaults: ['5052'] },
  host: { options: ['validator-api-interface'] },
  tls: { switches: { 'Xvalidator-api-ssl-enabled': 'true' }, defaults: ['true'] },
  auth: {
    type: 'token_file',
    file: {
      options: ['validator-api-bearer-file'],
      defaults: ['{data_dir}/validator/key-manager/validator-api-bearer'],
    },
  },
};

const NIMBUS_KEYMANAGER: EndpointRecognition = {
  enabled: { switches: { keymanager: 'true' } },
  port: { options: ['keymanager-port'], defaults: ['5052'] },
  host: { options: ['keymanager-address'] },
  auth: { type: 'token_file', file: { options: ['keymanager-token-file'] } },
};

export const CONSENSUS_CLIENTS: readonly Recognition[] = [
  {
    ...LIGHTHOUSE,
    role: 'consensus',
    commands: ['beacon_node', 'beacon', 'bn', 'b'],
    chain: beaconChain({ options: ['network', 'testnet-dir'], defaults: ['mainnet'] }),
    endpoints: {
      beacon: {
        enabled: { switches: { http: 'true', staking: 'true', gui: 'true' } },
        port: { options: ['http-port'], defaults: ['5052'] },
        host: { options: ['http-address'] },
      },
    },
    upstream: { options: ['execution-endpoint', 'execution-endpoints'] },
  },
  {
    ...LIGHTHOUSE,
    preset: 'lighthouse-validator',
    role: 'validator',
    commands: ['validator_client', 'validator', 'vc', 'v'],
    chain: validatorChain({ options: ['network', 'testnet-dir'], defaults: ['mainnet'] }),
    endpoints: {
      keymanager: {
        enabled: { switches: { http: 'true' } },
        port: { options: ['http-port'], defaults: ['5062'] },
        host: { options: ['http-address'] },
        auth: {
          type: 'token_file',
          file: {
            options: ['http-token-path'],
            defaults: ['{data_dir}/validators/api-token.txt', '{data_dir}/api-token.txt'],
          },
        },
      },
    },
    upstream: { options: ['beacon-nodes', 'beacon-node'], defaults: ['localhost:5052'] },
  },
  {
    ...PRYSM,
    preset: 'prysm',
    role: 'consensus',
    programs: ['beacon-chain', 'prysm-beacon-chain', 'prysm-beacon'],
    images: ['prysm/beacon-chain', 'prysm-beacon-chain'],
    other_commands: ['db', 'generate-auth-secret'],
    chain: beaconChain({ options: ['chain-config-file'], switches: NETWORK_SWITCHES, defaults: ['mainnet'] }),
    endpoints: {
      beacon: {
        port: { options: ['http-port', 'grpc-gateway-port'], defaults: ['3500'] },
        host: { options: ['http-host', 'grpc-gateway-host'] },
      },
    },
    upstream: { options: ['execution-endpoint', 'http-web3provider'], defaults: ['localhost:8551'] },
  },
  {
    ...PRYSM,
    preset: 'prysm-validator',
    role: 'validator',
    programs: ['validator', 'prysm-validator'],
    images: ['prysm/validator', 'prysm-validator'],
    other_commands: ['accounts', 'db', 'slashing-protection-history', 'wallet', 'web'],
    required_options: ['accept-terms-of-use', 'wallet-dir', 'wallet-password-file', 'beacon-rpc-provider'],
    chain: validatorChain({ options: ['chain-config-file'], switches: NETWORK_SWITCHES }),
    endpoints: {
      keymanager: {
        enabled: { switches: { rpc: 'true', web: 'true' } },
        port: { options: ['http-port', 'grpc-gateway-port'], defaults: ['7500'] },
        host: { options: ['http-host', 'grpc-gateway-host'] },
        auth: {
          type: 'token_file',
          file: {
            options: ['keymanager-token-file', 'validator-api-bearer-file'],
            defaults: ['~/.eth2validators/prysm-wallet-v2/auth-token'],
          },
        },
      },
    },
    upstream_api_port: 3500,
    upstream: { options: ['beacon-rest-api-provider', 'beacon-rpc-provider'], defaults: ['localhost:4000'] },
  },
  {
    ...TEKU,
    role: 'consensus',
    other_commands: [
      ...TEKU_VALIDATOR,
      'admin',
      'bootnode',
      'migrate-database',
      'slashing-protection',
      'voluntary-exit',
    ],
    chain: beaconChain({ options: ['network', 'n'], defaults: ['mainnet'] }),
    validator: {
      if: [{ options: ['validator-keys'] }, { options: ['validators-external-signer-public-keys'] }],
      maybe: { switches: { 'validator-api-enabled': 'true' } },
    },
    endpoints: {
      beacon: {
        enabled: { switches: { 'rest-api-enabled': 'true' } },
        port: { options: ['rest-api-port'], defaults: ['5051'] },
        host: { options: ['rest-api-interface'] },
      },
      keymanager: TEKU_KEYMANAGER,
    },
    upstream: { options: ['ee-endpoint'] },
  },
  {
    ...TEKU,
    preset: 'teku-validator',
    role: 'validator',
    commands: TEKU_VALIDATOR,
    chain: validatorChain({ options: ['network', 'n'] }),
    endpoints: { keymanager: TEKU_KEYMANAGER },
    upstream: { options: ['beacon-node-api-endpoints', 'beacon-node-api-endpoint'], defaults: ['localhost:5051'] },
  },
  {
    ...NIMBUS,
    preset: 'nimbus',
    role: 'consensus',
    programs: ['nimbus_beacon_node'],
    images: ['statusim/nimbus-eth2'],
    other_commands: ['deposits', 'record', 'slashingdb', 'trustedNodeSync', 'wallets'],
    data_dir: { options: ['data-dir', 'd'], defaults: ['~/.cache/nimbus/BeaconNode'] },
    chain: beaconChain({ options: ['network'], defaults: ['mainnet'] }),
    validator: {
      if: [{ exists: { path: '{data_dir}/validators', entry: '^0x' } }, { options: ['web3-signer-url'] }],
      maybe: { options: ['validators-dir'] },
    },
    endpoints: {
      beacon: {
        enabled: { switches: { rest: 'true' } },
        port: { options: ['rest-port'], defaults: ['5052'] },
        host: { options: ['rest-address'] },
      },
      keymanager: NIMBUS_KEYMANAGER,
    },
    upstream: { options: ['el', 'web3-url'] },
  },
  {
    ...NIMBUS,
    preset: 'nimbus-validator',
    role: 'validator',
    programs: ['nimbus_validator_client'],
    images: ['statusim/nimbus-validator-client'],
    data_dir: { options: ['data-dir', 'd'], defaults: ['~/.cache/nimbus/ValidatorClient'] },
    chain: validatorChain({}),
    endpoints: { keymanager: NIMBUS_KEYMANAGER },
    upstream: { options: ['beacon-node'], defaults: ['localhost:5052'] },
  },
  {
    ...LODESTAR,
    role: 'consensus',
    commands: ['beacon'],
    chain: beaconChain({ options: ['network', 'paramsFile'], defaults: ['mainnet'] }),
    endpoints: {
      beacon: {
        enabled: { switches: { rest: 'true' }, defaults: ['true'] },
        port: { options: ['rest.port'], defaults: ['9596'] },
        host: { options: ['rest.address'] },
      },
    },
    upstream: { options: ['execution.urls'], defaults: ['localhost:8551'] },
  },
  {
    ...LODESTAR,
    preset: 'lodestar-validator',
    role: 'validator',
    commands: ['validator'],
    other_commands: ['bls-to-execution-change', 'import', 'list', 'slashing-protection', 'voluntary-exit'],
    chain: validatorChain({ options: ['network', 'paramsFile'], defaults: ['mainnet'] }),
    endpoints: {
      keymanager: {
        enabled: { switches: { keymanager: 'true' } },
        port: { options: ['keymanager.port'], defaults: ['5062'] },
        host: { options: ['keymanager.address'] },
        auth: {
          type: 'token_file',
          file: { options: ['keymanager.tokenFile'], defaults: ['{data_dir}/validator-db/api-token.txt'] },
        },
      },
    },
    upstream: { options: ['beaconNodes', 'beacon-nodes', 'server'], defaults: ['localhost:9596'] },
  },
  {
    preset: 'op-node',
    role: 'consensus',
    programs: ['op-node'],
    images: ['op-node'],
    other_commands: ['doc', 'genesis', 'networks', 'p2p'],
    env_prefix: 'OP_NODE_',
    // It has no data directory, and writes its peer databases into the working directory.
    data_dir: { options: ['safedb.path'], defaults: ['.'] },
    chain: { name: { options: ['network'] } },
    validator: { if: [{ switches: { 'sequencer.enabled': 'true' } }] },
    endpoints: { rpc: { port: { options: ['rpc.port'], defaults: ['9545'] }, host: { options: ['rpc.addr'] } } },
    upstream: { options: ['l2'], env: ['OP_NODE_L2_ENGINE_RPC'] },
    version: { args: ['--version'] },
  },
];
