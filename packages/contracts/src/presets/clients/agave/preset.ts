import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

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

export const recognitions: readonly Recognition[] = [
  {
    preset: 'agave',
    role: 'node',
    programs: ['agave-validator', 'solana-validator'],
    images: ['anzaxyz/agave'],
    other_commands: ['exit', 'init', 'monitor', 'set-identity', 'set-log-filter', 'wait-for-restart-window'],
    fork_banner: String.raw`client:(?!(Agave|SolanaLabs)\b)\w+\)|jito`,
    fork_options: ['block-engine-url', 'tip-payment-program-pubkey'],
    data_dir: { options: ['ledger', 'l'], defaults: ['ledger'] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: 'getGenesisHash', value: 'result' },
        options: ['expected-genesis-hash', 'entrypoint'],
      },
      ids: {
        '5eykt4usfv8p8njdtrepy1vzqkqzkvdpkuc147dw2n9d': 'solana-mainnet',
        '4uhcvjyu9pjkvqys88urdiswhxscky3zqawwpjk2nsny': 'solana-testnet',
        etwtrabzayq6imfeykouru166vu2xqa1wcawoxpkrzbg: 'solana-devnet',
        ...Object.fromEntries(
          ['', '2', '3', '4', '5'].flatMap((number) => [
            [`entrypoint${number}.mainnet-beta.solana.com:8001`, 'solana-mainnet'],
            [`entrypoint${number}.testnet.solana.com:8001`, 'solana-testnet'],
            [`entrypoint${number}.devnet.solana.com:8001`, 'solana-devnet'],
          ]),
        ),
      },
    },
    validator: { if: [{ options: ['vote-account'] }], unless: { switches: { 'no-voting': 'true' } } },
    endpoints: { rpc: { port: { options: ['rpc-port'] }, host: { options: ['rpc-bind-address'] } } },
    version: { query: { endpoint: 'rpc', request: 'getVersion', value: 'result.solana-core' }, args: ['--version'] },
  },
];
