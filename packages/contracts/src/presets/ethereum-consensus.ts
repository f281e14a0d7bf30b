import { NODE_TYPES, type Preset, type PresetEndpoint } from './preset.ts';

/** Where validators list their keys. It is off by default in every client. */
function keymanager(flags: string): PresetEndpoint {
  return {
    name: 'keymanager',
    required: false,
    how_to_enable: `Start the process that runs the validators with ${flags}.`,
  };
}

const LIGHTHOUSE_KEYS = keymanager('--http');
const TEKU_KEYS = keymanager('--validator-api-enabled, and --validator-api-keystore-file for its TLS certificate');
const NIMBUS_KEYS = keymanager('--keymanager, --keymanager-token-file and a free --keymanager-port');
const LODESTAR_KEYS = keymanager('--keymanager');

/** Every beacon node serves the same Beacon API. */
function beaconNode(how_to_enable: string, ...more: PresetEndpoint[]): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [{ name: 'beacon', required: true, how_to_enable }, ...more],
    health: {
      probes: [
        {
          endpoint: 'beacon',
          get: '/eth/v1/node/syncing',
          values: {
            beacon_api_slot: 'data.head_slot',
            beacon_api_syncing: 'data.is_syncing',
            // Older versions of the API lack these two.
            beacon_api_optimistic: { path: 'data.is_optimistic', default: 0 },
            beacon_api_el_offline: { path: 'data.el_offline', default: 0 },
          },
        },
        { endpoint: 'beacon', get: '/eth/v1/node/peer_count', values: { beacon_api_peers: 'data.connected' } },
      ],
      healthy_expression: 'metrics.beacon_api_peers >= 1 && metrics.beacon_api_el_offline == 0',
      // An optimistic head is one that the execution client has not verified. Validators cannot attest to it.
      synced_expression: 'metrics.beacon_api_syncing == 0 && metrics.beacon_api_optimistic == 0',
      height_metric: 'beacon_api_slot',
      reference: { get: '/eth/v1/node/syncing', height: 'data.head_slot' },
    },
    // Finding peers again takes a minute or so, and the first start may migrate the database.
    timing: { max_block_interval_seconds: 120, health_wait_seconds: 120, startup_timeout_seconds: 900 },
    budgets: { acquire_seconds: 900, stop_seconds: 180, start_seconds: 60 },
  };
}

export const lighthouse: Preset = {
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

/** A validator client that is a component of its own has no Beacon API. It is judged by its keys and attestations. */
function validatorClient(keys: PresetEndpoint): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [
      keys,
      { name: 'beacon', required: false, how_to_enable: 'Needed if its beacon node is on another host.' },
    ],
    health: { healthy_expression: 'true', synced_expression: 'true' },
    // Decrypting many keystores takes minutes.
    timing: { startup_timeout_seconds: 900 },
    budgets: { acquire_seconds: 900, stop_seconds: 180 },
  };
}

/** The same release as a beacon node's, in another container or on another host. */
function validatorOf({ title, binary, releases, hazards }: Preset, keys: PresetEndpoint): Preset {
  return {
    ...validatorClient(keys),
    title: `${title} validator client`,
    binary: `${binary}-validator`,
    releases,
    hazards,
  };
}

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

export const prysm: Preset = {
  ...beaconNode('On by default, on port 3500.'),
  title: 'Prysm beacon node',
  binary: 'beacon-chain',
  chain_data: { paths: ['beaconchaindata'] },
  releases: prysmReleases('beacon-chain'),
  hazards: [PRYSM_SCRIPT],
};

export const prysmValidator: Preset = {
  ...validatorClient(keymanager('--rpc')),
  title: 'Prysm validator client',
  binary: 'validator',
  releases: prysmReleases('validator'),
  hazards: [PRYSM_SCRIPT, 'With --enable-doppelganger, validators miss about 2 epochs after each start.'],
};

export const teku: Preset = {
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

export const nimbus: Preset = {
  ...beaconNode('Start the beacon node with --rest. It listens on port 5052.', NIMBUS_KEYS),
  title: 'Nimbus beacon node',
  binary: 'nimbus_beacon_node',
  chain_data: { paths: ['db'] },
  releases: nimbusReleases('nimbus_beacon_node', 'statusim/nimbus-eth2'),
  hazards: [NIMBUS_DOPPELGANGER, 'A rollback is safe only within one hard fork.'],
};

export const nimbusValidator: Preset = {
  ...validatorClient(NIMBUS_KEYS),
  title: 'Nimbus validator client',
  binary: 'nimbus_validator_client',
  releases: nimbusReleases('nimbus_validator_client', 'statusim/nimbus-validator-client'),
  hazards: [NIMBUS_DOPPELGANGER],
};

export const lodestar: Preset = {
  ...beaconNode('On by default, on port 9596.', LODESTAR_KEYS),
  title: 'Lodestar',
  binary: 'lodestar',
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

export const lighthouseValidator: Preset = validatorOf(lighthouse, LIGHTHOUSE_KEYS);
export const tekuValidator: Preset = validatorOf(teku, TEKU_KEYS);
export const lodestarValidator: Preset = validatorOf(lodestar, LODESTAR_KEYS);
