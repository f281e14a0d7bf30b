import { beaconChain, beaconNode, beaconVersion, keymanager, validatorChain, validatorOf } from '../ethereum.ts';
import { ASC_SIGNATURE, type Preset, type Recognition } from '../preset.ts';

const LIGHTHOUSE_KEYS = keymanager('--http');

const lighthouse: Preset = {
  ...beaconNode('Start the beacon node with --http. It listens on port 5052.', LIGHTHOUSE_KEYS),
  title: 'Lighthouse',
  binary: 'lighthouse',
  chain_data: { paths: ['beacon', '*/beacon'], exclude: ['beacon/network', '*/beacon/network'], one_way_at: 'minor' },
  releases: {
    github: 'sigp/lighthouse',
    assets: {
      'linux/amd64': 'lighthouse-v{version}-x86_64-unknown-linux-gnu.tar.gz',
      'linux/arm64': 'lighthouse-v{version}-aarch64-unknown-linux-gnu.tar.gz',
    },
    member: 'lighthouse',
    signature: { ...ASC_SIGNATURE, fingerprints: ['15E66D941F697E28F49381F426416DC3F30674B0'] },
    image: 'sigp/lighthouse:v{version}',
  },
  // These releases dropped the migrations from before database schemas 16 and 19.
  required_steps: [
    { since: 'v4.6.0', oldest: 'v4.0.1' },
    { since: 'v5.3.0', oldest: 'v4.6.0' },
  ],
  hazards: [
    'The first start may migrate the database. Without a checkpoint, a rollback then needs "lighthouse db migrate" of the new binary, ' +
      'and is not always possible.',
    'With doppelganger protection, validators miss 2 to 3 epochs after each start.',
  ],
};

const lighthouseValidator: Preset = validatorOf(lighthouse, LIGHTHOUSE_KEYS);

export const presets = { lighthouse, 'lighthouse-validator': lighthouseValidator } as const;

const LIGHTHOUSE = {
  preset: 'lighthouse',
  programs: ['lighthouse'],
  images: ['sigp/lighthouse'],
  data_dir: { options: ['datadir', 'd', 'validators-dir'], defaults: ['~/.lighthouse/{network}', '~/.lighthouse'] },
  version: beaconVersion,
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
