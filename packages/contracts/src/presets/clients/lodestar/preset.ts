import { beaconNode, keymanager, validatorOf } from '../ethereum-consensus-preset.ts';
import type { Preset } from '../preset.ts';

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
