import { beaconChain, beaconNode, beaconVersion, keymanager, validatorChain, validatorOf } from '../ethereum.ts';
import type { Preset, Recognition } from '../preset.ts';

const LODESTAR_KEYS = keymanager('--keymanager');

const lodestar: Preset = {
  ...beaconNode('On by default, on port 9596.', LODESTAR_KEYS),
  title: 'Lodestar',
  binary: 'lodestar',
  tested_with: ['Lodestar v1.5.1'],
  chain_data: { paths: ['chain-db'], exclude: ['peerstore'] },
  releases: {
    github: 'ChainSafe/lodestar',
    assets: {
      'linux/amd64': 'lodestar-v{version}-linux-amd64.tar.gz',
      'linux/arm64': 'lodestar-v{version}-linux-arm64.tar.gz',
    },
    member: 'lodestar',
    image: 'chainsafe/lodestar:v{version}',
  },
  hazards: ['With --doppelgangerProtection, validators miss about 2 epochs after each start.'],
};

const lodestarValidator: Preset = { ...validatorOf(lodestar, LODESTAR_KEYS), tested_with: lodestar.tested_with };

export const presets = { lodestar, 'lodestar-validator': lodestarValidator } as const;

const LODESTAR = {
  preset: 'lodestar',
  programs: ['lodestar'],
  start_script: {},
  images: ['chainsafe/lodestar'],
  env_prefix: 'LODESTAR_',
  options_file: { file: 'config' },
  files: { config: { path: { options: ['rcConfig'] } } },
  data_dir: { options: ['dataDir', 'data-dir'], defaults: ['~/.local/share/lodestar/{network}'] },
  version: beaconVersion,
} as const;

export const recognitions: readonly Recognition[] = [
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
];
