import { beaconNode, keymanager, validatorClient } from '../ethereum-consensus-preset.ts';
import type { Preset } from '../preset.ts';

function prysmReleases(binary: string): Preset['releases'] {
  return {
    github: 'OffchainLabs/prysm',
    base_url: 'https://prysmaticlabs.com/releases',
    assets: { 'linux/amd64': `${binary}-v{version}-linux-amd64`, 'linux/arm64': `${binary}-v{version}-linux-arm64` },
    checksums: '{asset}.sha256',
    signature: {
      format: 'openpgp',
      file: '{asset}.sig',
      covers: 'asset',
      fingerprints: ['0AE0051D647BA3C1A917AF4072E33E4DF1A5036E'],
      key_url: 'https://prysmaticlabs.com/releases/pgp_keys.asc',
    },
    image: `gcr.io/offchainlabs/prysm/${binary}:v{version}`,
  };
}

const PRYSM_SCRIPT = 'prysm.sh downloads the newest release at every start. Run the binary directly.';

const prysm: Preset = {
  ...beaconNode('On by default, on port 3500.'),
  title: 'Prysm beacon node',
  binary: 'beacon-chain',
  chain_data: { paths: ['beaconchaindata'] },
  releases: prysmReleases('beacon-chain'),
  hazards: [PRYSM_SCRIPT],
};

const prysmValidator: Preset = {
  ...validatorClient(keymanager('--rpc')),
  title: 'Prysm validator client',
  binary: 'validator',
  releases: prysmReleases('validator'),
  hazards: [PRYSM_SCRIPT, 'With --enable-doppelganger, validators miss about 2 epochs after each start.'],
};

export const presets = { prysm, 'prysm-validator': prysmValidator } as const;
