import { HTTP, query } from '../ethereum-execution-recognition.ts';
import { executionChain, FORK_CHAINS } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'reth',
    role: 'execution',
    programs: ['reth'],
    images: ['paradigmxyz/reth'],
    commands: ['node'],
    fork_options: ['rollup.'],
    fork_chains: FORK_CHAINS,
    data_dir: { options: ['datadir'], defaults: ['~/.local/share/reth/{network}'] },
    chain: executionChain({ options: ['chain'], switches: { dev: 'dev' }, defaults: ['mainnet'] }),
    endpoints: { rpc: { ...HTTP, enabled: { switches: { http: 'true' } } } },
    version: { query, args: ['--version'] },
  },
];
