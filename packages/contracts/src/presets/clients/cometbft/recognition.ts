import { COMETBFT } from '../cosmos-recognition.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    ...COMETBFT,
    preset: 'cometbft',
    programs: ['cometbft'],
    images: ['cometbft/cometbft'],
    commands: ['start', 'node', 'run'],
    env_prefix: 'CMT_',
    data_dir: { options: ['home'], env: ['CMTHOME'], defaults: ['~/.cometbft'] },
    required_files: ['config/config.toml'],
    version: {
      go_module: 'github.com/cometbft/cometbft',
      query: { endpoint: 'rpc', request: '/status', value: 'result.node_info.version' },
      args: ['version'],
    },
  },
];
