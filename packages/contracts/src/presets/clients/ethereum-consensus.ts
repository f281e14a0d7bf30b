import { NODE_TYPES, type Preset } from '../preset.ts';

/** Every beacon node serves the same Beacon API. */
function beaconNode(how_to_enable: string): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [{ name: 'beacon', required: true, how_to_enable }],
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
  ...beaconNode('Start the beacon node with --http. It listens on port 5052.'),
  title: 'Lighthouse',
  binary: 'lighthouse',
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
  hazards: [
    'The first start may migrate the database. A rollback then needs "lighthouse db migrate" of the new binary, ' +
      'and is not always possible.',
    'With doppelganger protection, validators miss 2 to 3 epochs after each start.',
  ],
};
