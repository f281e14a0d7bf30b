import { version } from '../ethereum-consensus-recognition.ts';
import { beaconChain, validatorChain } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

const LIGHTHOUSE = {
  preset: 'lighthouse',
  programs: ['lighthouse'],
  images: ['sigp/lighthouse'],
  data_dir: { options: ['datadir', 'd', 'validators-dir'], defaults: ['~/.lighthouse/{network}', '~/.lighthouse'] },
  version,
} as const;

export const recognitions: readonly Recognition[] = [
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
];
