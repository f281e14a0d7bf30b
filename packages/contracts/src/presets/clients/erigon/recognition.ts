import { HTTP, query } from '../ethereum-execution-recognition.ts';
import { executionChain, FORK_CHAINS } from '../ethereum-networks.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'erigon',
    role: 'execution',
    programs: ['erigon'],
    images: ['erigontech/erigon', 'thorax/erigon'],
    other_commands: ['import', 'init', 'seg', 'snapshots', 'support'],
    fork_banner: '(op|bsc)-erigon',
    fork_chains: FORK_CHAINS,
    fork_options: ['rollup.'],
    options_file: { file: 'config' },
    files: { config: { path: { options: ['config'] } } },
    data_dir: { options: ['datadir'], defaults: ['~/.local/share/erigon'] },
    chain: executionChain({ options: ['chain'], defaults: ['mainnet'] }),
    endpoints: {
      rpc: { ...HTTP, enabled: { switches: { http: 'true', 'http.enabled': 'true' }, defaults: ['true'] } },
    },
    version: { query, args: ['--version'] },
  },
];
