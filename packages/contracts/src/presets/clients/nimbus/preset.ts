import { beaconNode, keymanager, validatorClient } from '../ethereum-consensus-preset.ts';
import type { Preset } from '../preset.ts';

const NIMBUS_KEYS = keymanager('--keymanager, --keymanager-token-file and a free --keymanager-port');

function nimbusReleases(binary: string, image: string): Preset['releases'] {
  return {
    github: 'status-im/nimbus-eth2',
    assets: {
      'linux/amd64': 'nimbus-eth2_Linux_amd64_{version}_*.tar.gz',
      'linux/arm64': 'nimbus-eth2_Linux_arm64v8_{version}_*.tar.gz',
    },
    member: `{stem}/build/${binary}`,
    // The archive has both binaries, and each is a component of its own.
    layout: 'file',
    image: `${image}:multiarch-v{version}`,
  };
}

const NIMBUS_DOPPELGANGER = 'Doppelganger detection is on by default, so validators miss some duties after each start.';

const nimbus: Preset = {
  ...beaconNode('Start the beacon node with --rest. It listens on port 5052.', NIMBUS_KEYS),
  title: 'Nimbus beacon node',
  binary: 'nimbus_beacon_node',
  chain_data: { paths: ['db'] },
  releases: nimbusReleases('nimbus_beacon_node', 'statusim/nimbus-eth2'),
  hazards: [NIMBUS_DOPPELGANGER, 'A rollback is safe only within one hard fork.'],
};

const nimbusValidator: Preset = {
  ...validatorClient(NIMBUS_KEYS),
  title: 'Nimbus validator client',
  binary: 'nimbus_validator_client',
  releases: nimbusReleases('nimbus_validator_client', 'statusim/nimbus-validator-client'),
  hazards: [NIMBUS_DOPPELGANGER],
};

export const presets = { nimbus, 'nimbus-validator': nimbusValidator } as const;
