import { NODE_TYPES, type Preset } from '../preset.ts';

/** The error of `getHealth` for a node that is behind, or cannot tell. */
const NODE_UNHEALTHY = -32005;

const agave: Preset = {
  title: 'Agave (Solana)',
  binary: 'agave-validator',
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [{ name: 'rpc', required: true, how_to_enable: 'Start it with --rpc-port, usually 8899.' }],
  health: {
    probes: [
      { rpc: 'getSlot', params: [{ commitment: 'processed' }], values: { agave_slot: 'result' } },
      {
        rpc: 'getHealth',
        accept_errors: [NODE_UNHEALTHY],
        values: {
          agave_ok: { path: 'result', equals: 'ok', default: 0 },
          agave_slots_behind: { path: 'error.data.numSlotsBehind', default: 0 },
        },
      },
    ],
    // A node that knows how far it is behind sees the cluster.
    healthy_expression: 'metrics.agave_ok == 1 || metrics.agave_slots_behind > 0',
    synced_expression: 'metrics.agave_ok == 1',
    height_metric: 'agave_slot',
    // Slots last 400 ms, and the reference is read every 10 s.
    reference: { rpc: 'getSlot', params: [{ commitment: 'processed' }], height: 'result', max_lag_blocks: 150 },
  },
  // It loads a snapshot before it answers.
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 3600 },
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  // From v3.0 on, the published archive has no validator, so operators build their own.
  // From v4.0 on, the releases for test networks are tagged as pre-releases.
  releases: { versions: { listed_in: 'anza-xyz/agave' } },
  hazards: [
    'Do not restart a validator in its leader slots. Add a duty that runs "wait-for-restart-window".',
    'Run it with --no-snapshot-fetch during an upgrade.',
  ],
};

export const presets = { agave } as const;
