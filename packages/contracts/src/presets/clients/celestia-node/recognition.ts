import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'celestia-node',
    role: 'node',
    programs: ['celestia'],
    images: ['celestiaorg/celestia-node'],
    commands: ['bridge', 'full', 'light'],
    other_commands: ['init', 'auth', 'config-update', 'config-remove', 'unsafe-reset-store'],
    files: { config: { path: { defaults: ['{data_dir}/config.toml'] } } },
    data_dir: { options: ['node.store'], env: ['CELESTIA_HOME'], defaults: ['~/.celestia-{command}{suffix}'] },
    chain: {
      name: { options: ['p2p.network'], defaults: ['celestia'] },
      // Not the consensus chain's ID: these nodes run another binary, and so need another profile.
      ids: {
        celestia: 'celestia-da',
        mocha: 'celestia-da-mocha',
        'mocha-4': 'celestia-da-mocha',
        arabica: 'celestia-da-arabica',
        'arabica-11': 'celestia-da-arabica',
      },
      variables: {
        'celestia-da': { suffix: '' },
        'celestia-da-mocha': { suffix: '-mocha-4' },
        'celestia-da-arabica': { suffix: '-arabica-11' },
      },
    },
    endpoints: {
      rpc: {
        port: { options: ['rpc.port'], keys: ['config:RPC.Port'], defaults: ['26658'] },
        host: { options: ['rpc.addr'], keys: ['config:RPC.Address'] },
        auth: { type: 'bearer', command: '{program} {command} auth read --node.store {data_dir}' },
      },
    },
    version: { args: ['version'] },
  },
];
