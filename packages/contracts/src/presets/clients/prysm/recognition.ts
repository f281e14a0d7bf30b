import { version } from '../ethereum-consensus-recognition.ts';
import { beaconChain, NETWORK_SWITCHES, validatorChain } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

const PRYSM = {
  self_updating: ['prysm.sh'],
  options_file: { file: 'config' },
  files: { config: { path: { options: ['config-file'] }, format: 'yaml' } },
  data_dir: { options: ['datadir'], defaults: ['~/.eth2'] },
  version,
} as const;

export const recognitions: readonly Recognition[] = [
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
];
