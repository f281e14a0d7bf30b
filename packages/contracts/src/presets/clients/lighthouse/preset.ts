import { beaconNode, keymanager, validatorOf } from '../ethereum-consensus-preset.ts';
import type { Preset } from '../preset.ts';

const LIGHTHOUSE_KEYS = keymanager('--http');

const lighthouse: Preset = {
  ...beaconNode('Start the beacon node with --http. It listens on port 5052.', LIGHTHOUSE_KEYS),
  title: 'Lighthouse',
  binary: 'lighthouse',
  chain_data: { paths: ['beacon', '*/beacon'], exclude: ['beacon/network', '*/beacon/network'] },
  releases: {
    github: 'sigp/lighthouse',
    assets: {
      'linux/amd64': 'lighthouse-v{version}-x86_64-unknown-linux-gnu.tar.gz',
      'linux/arm64': 'lighthouse-v{version}-aarch64-unknown-linux-gnu.tar.gz',
    },
    member: 'lighthouse',
    signature: {
      format: 'openpgp',
      file: '{asset}.asc',
      covers: 'asset',
      fingerprints: ['15E66D941F697E28F49381F426416DC3F30674B0'],
    },
    image: 'sigp/lighthouse:v{version}',
  },
  // These releases dropped the migrations from before database schemas 16 and 19.
  required_steps: [
    { since: 'v4.6.0', oldest: 'v4.0.1' },
    { since: 'v5.3.0', oldest: 'v4.6.0' },
  ],
  hazards: [
    'The first start may migrate the database. A rollback then needs "lighthouse db migrate" of the new binary, ' +
      'and is not always possible.',
    'With doppelganger protection, validators miss 2 to 3 epochs after each start.',
  ],
};

const lighthouseValidator: Preset = validatorOf(lighthouse, LIGHTHOUSE_KEYS);

export const presets = { lighthouse, 'lighthouse-validator': lighthouseValidator } as const;
