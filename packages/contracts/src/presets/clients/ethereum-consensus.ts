import { NODE_TYPES, type Preset, type PresetEndpoint } from './preset.ts';

/** Where validators list their keys. It is off by default in every client. */
export function keymanager(flags: string): PresetEndpoint {
  return {
    name: 'keymanager',
    required: false,
    how_to_enable: `Start the process that runs the validators with ${flags}.`,
  };
}

/** Every beacon node serves the same Beacon API. */
export function beaconNode(
  how_to_enable: string,
  ...more: PresetEndpoint[]
): Omit<Preset, 'title' | 'releases' | 'hazards'> {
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

/** A validator client that is a component of its own has no Beacon API. It is judged by its keys and attestations. */
export function validatorClient(keys: PresetEndpoint): Omit<Preset, 'title' | 'releases' | 'hazards'> {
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
export function validatorOf({ title, binary, releases, hazards }: Preset, keys: PresetEndpoint): Preset {
  return {
    ...validatorClient(keys),
    title: `${title} validator client`,
    binary: `${binary}-validator`,
    releases,
    hazards,
  };
}

export const version = {
  query: { endpoint: 'beacon', request: '/eth/v1/node/version', value: 'data.version' },
  args: ['--version'],
} as const;
