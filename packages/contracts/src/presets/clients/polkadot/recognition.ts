import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'polkadot',
    role: 'node',
    programs: ['polkadot'],
    images: ['parity/polkadot'],
    other_commands: ['benchmark', 'build-spec', 'export-blocks', 'import-blocks', 'key', 'purge-chain', 'revert'],
    files_option: 'workers-path',
    data_dir: { options: ['base-path', 'd'], defaults: ['~/.local/share/polkadot'] },
    chain: {
      name: { options: ['chain'], switches: { dev: 'dev' }, defaults: ['polkadot'] },
      ids: { polkadot: 'polkadot', kusama: 'kusama', westend: 'westend', paseo: 'paseo', dev: 'polkadot-dev' },
    },
    validator: { if: [{ switches: { validator: 'true' } }] },
    endpoints: {
      rpc: { port: { options: ['rpc-port'], defaults: ['9944'] } },
      metrics: {
        enabled: { switches: { 'no-prometheus': 'false' }, defaults: ['true'] },
        port: { options: ['prometheus-port'], defaults: ['9615'] },
        path: '/metrics',
      },
    },
    version: { query: { endpoint: 'rpc', request: 'system_version', value: 'result' }, args: ['--version'] },
  },
];
