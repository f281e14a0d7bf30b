import type { Recognition } from '../recognition.ts';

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
