import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'cardano-node',
    role: 'node',
    programs: ['cardano-node'],
    images: ['cardano-node'],
    // Options of the Haskell runtime, `+RTS … -RTS`, often come before `run`.
    other_commands: ['trace-documentation', 'version'],
    files: { config: { path: { options: ['config'], defaults: ['configuration/cardano/mainnet-config.json'] } } },
    data_dir: {
      options: ['database-path', 'volatile-database-path'],
      keys: ['config:DatabasePath'],
      defaults: ['mainnet/db'],
    },
    chain: {
      name: { keys: ['config:ShelleyGenesisHash'] },
      ids: {
        '1a3be38bcbb7911969283716ad7aa550250226b76a61fc51cc9a9a35d9276d81': 'cardano-mainnet',
        '162d29c4e1cf6b8a84f2d692e67a3ac6bc7851bc3e6e4afe64d15778bed8bd86': 'cardano-preprod',
        '363498d1024f84bb39d3fa9593ce391483cb40d479b87233f868d6e57c3a400d': 'cardano-preview',
      },
    },
    // A standby that starts as non-producing has the keys too, and forges after a signal.
    validator: { if: [{ options: ['shelley-operational-certificate', 'bulk-credentials-file'] }] },
    endpoints: {
      metrics: {
        port: {
          keys: ['config:TraceOptions..backends', 'config:hasPrometheus'],
          pattern: String.raw`(?:PrometheusSimple[^,]* |^[^,]+,)(\d+)(?:,|$)`,
        },
        path: '/metrics',
      },
    },
    version: { args: ['--version'] },
  },
];
