import { version } from '../ethereum-consensus-recognition.ts';
import { beaconChain, validatorChain } from '../ethereum-networks.ts';
import type { EndpointRecognition, Recognition } from '../recognition.ts';

const NIMBUS = {
  options_file: { file: 'config' },
  files: { config: { path: { options: ['config-file'] }, format: 'toml' } },
  version,
} as const;

const NIMBUS_KEYMANAGER: EndpointRecognition = {
  enabled: { switches: { keymanager: 'true' } },
  port: { options: ['keymanager-port'], defaults: ['5052'] },
  host: { options: ['keymanager-address'] },
  auth: { type: 'token_file', file: { options: ['keymanager-token-file'] } },
};

export const recognitions: readonly Recognition[] = [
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
];
