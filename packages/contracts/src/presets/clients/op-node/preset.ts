import { NODE_TYPES, type Preset, type Recognition } from '../preset.ts';

const opNode: Preset = {
  title: 'op-node (OP Stack)',
  binary: 'op-node',
  tested_with: [],
  node_types: NODE_TYPES,
  endpoints: [{ name: 'rpc', required: true, how_to_enable: 'On by default, at --rpc.addr and --rpc.port.' }],
  // Peers are not read, because a node can derive the chain from L1 without any.
  health: {
    probes: [
      {
        rpc: 'optimism_syncStatus',
        values: {
          op_block: 'result.unsafe_l2.number',
          op_block_time: 'result.unsafe_l2.timestamp',
          op_l1_head: 'result.head_l1.number',
          op_l1_head_time: 'result.head_l1.timestamp',
          op_l1_derived_time: 'result.current_l1.timestamp',
        },
      },
    ],
    // All values are 0 until the node has reached L1 and its execution client. Blocks also come by gossip, so only
    // `current_l1` shows that it derives them, and it may wait for 64 confirmations. The safe head would not do, because
    // it rests for hours between batches. As a matter of sync, an outage of L1 would take every node out of rotation.
    healthy_expression:
      'metrics.op_l1_head > 0 && metrics.op_block > 0 && metrics.op_block_time - metrics.op_l1_derived_time <= 1200.0',
    // Expressions have no clock, so the head of L1 stands in for it.
    synced_expression: 'metrics.op_l1_head > 0 && metrics.op_l1_head_time - metrics.op_block_time <= 60.0',
    height_metric: 'op_block',
  },
  timing: { max_block_interval_seconds: 60, startup_timeout_seconds: 600 },
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  releases: {
    tag: 'op-node/v{version}',
    versions: { listed_in: 'ethereum-optimism/optimism' },
    image: 'us-docker.pkg.dev/oplabs-tools-artifacts/images/op-node:v{version}',
  },
  hazards: [],
};

export const presets = { 'op-node': opNode } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'op-node',
    role: 'consensus',
    programs: ['op-node'],
    images: ['op-node'],
    other_commands: ['doc', 'genesis', 'networks', 'p2p'],
    env_prefix: 'OP_NODE_',
    // It has no data directory, and writes its peer databases into the working directory.
    data_dir: { options: ['safedb.path'], defaults: ['.'] },
    chain: { name: { options: ['network'] } },
    validator: { if: [{ switches: { 'sequencer.enabled': 'true' } }] },
    endpoints: { rpc: { port: { options: ['rpc.port'], defaults: ['9545'] }, host: { options: ['rpc.addr'] } } },
    upstream: { options: ['l2'], env: ['OP_NODE_L2_ENGINE_RPC'] },
    version: { args: ['--version'] },
  },
];
