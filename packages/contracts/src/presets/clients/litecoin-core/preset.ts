import { bitcoinCore } from '../bitcoin-core/preset.ts';
import { coreRecognition } from '../bitcoin-recognition.ts';
import type { Preset, Recognition } from '../preset.ts';

const litecoinCore: Preset = {
  ...bitcoinCore,
  title: 'Litecoin Core',
  binary: 'litecoind',
  tested_with: ['Litecoin Core 0.21'],
  timing: { ...bitcoinCore.timing, max_block_interval_seconds: 1800 },
  releases: {
    base_url: 'https://download.litecoin.org/litecoin-{version}/linux',
    assets: {
      'linux/amd64': 'litecoin-{version}-x86_64-linux-gnu.tar.gz',
      'linux/arm64': 'litecoin-{version}-aarch64-linux-gnu.tar.gz',
    },
    member: 'litecoin-{version}/bin/litecoind',
    layout: 'file',
    // The list is clear-signed, so it is its own signature.
    checksums: '../SHA256SUMS.asc',
    versions: { listed_in: 'litecoin-project/litecoin' },
  },
};

export const presets = { 'litecoin-core': litecoinCore } as const;

export const recognitions: readonly Recognition[] = [
  coreRecognition('litecoin-core', 'litecoin', {
    main: { id: 'litecoin-mainnet', port: '9332', subdirectory: '' },
    test: { id: 'litecoin-testnet', port: '19332', subdirectory: '/testnet4' },
    regtest: { id: 'litecoin-regtest', port: '19443', subdirectory: '/regtest' },
  }),
];
