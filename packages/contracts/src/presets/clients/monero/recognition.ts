import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'monero',
    role: 'node',
    programs: ['monerod'],
    images: ['monerod', 'simple-monerod'],
    other_commands: ['exit', 'print_height', 'save', 'status', 'stop_daemon', 'sync_info', 'update', 'version'],
    options_file: { file: 'config' },
    files: {
      config: {
        path: { options: ['config-file'], defaults: ['~/.bitmonero{subdirectory}/bitmonero.conf'] },
        format: 'ini',
      },
    },
    data_dir: { options: ['data-dir'], defaults: ['~/.bitmonero'] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: '/get_info', value: 'nettype' },
        switches: { testnet: 'testnet', stagenet: 'stagenet', regtest: 'fakechain' },
        defaults: ['mainnet'],
      },
      ids: {
        mainnet: 'monero-mainnet',
        testnet: 'monero-testnet',
        stagenet: 'monero-stagenet',
        fakechain: 'monero-regtest',
      },
      variables: {
        'monero-mainnet': { port: '18081', subdirectory: '' },
        'monero-testnet': { port: '28081', subdirectory: '/testnet' },
        'monero-stagenet': { port: '38081', subdirectory: '/stagenet' },
        'monero-regtest': { port: '18081', subdirectory: '' },
      },
    },
    endpoints: {
      rpc: { port: { options: ['rpc-bind-port'], defaults: ['{port}'] }, host: { options: ['rpc-bind-ip'] } },
    },
    version: { query: { endpoint: 'rpc', request: '/get_info', value: 'version' }, args: ['--version'] },
  },
];
