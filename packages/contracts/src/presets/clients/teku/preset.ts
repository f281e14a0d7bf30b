import { beaconNode, keymanager, validatorOf } from '../ethereum-consensus-preset.ts';
import type { Preset } from '../preset.ts';

const TEKU_KEYS = keymanager('--validator-api-enabled, and --validator-api-keystore-file for its TLS certificate');

const teku: Preset = {
  ...beaconNode('Start Teku with --rest-api-enabled. It listens on port 5051.', TEKU_KEYS),
  title: 'Teku',
  binary: 'teku',
  chain_data: { paths: ['beacon'], exclude: ['beacon/kvstore'] },
  releases: {
    github: 'Consensys/teku',
    tag: '{version}',
    base_url: 'https://artifacts.consensys.net/public/teku/raw/names/teku.tar.gz/versions/{version}',
    assets: { 'linux/amd64': 'teku-{version}.tar.gz', 'linux/arm64': 'teku-{version}.tar.gz' },
    member: 'teku-{version}/bin/teku',
    layout: 'directory',
    image: 'consensys/teku:{version}',
  },
  hazards: [
    'A release may need a newer Java than the host has.',
    "A keystore's .lock file that is left after a kill prevents the start.",
    'With doppelganger detection, validators miss up to 2 epochs after each start.',
  ],
};

const tekuValidator: Preset = validatorOf(teku, TEKU_KEYS);

export const presets = { teku, 'teku-validator': tekuValidator } as const;
