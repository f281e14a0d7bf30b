import { sdkChain } from '../cosmos-recognition.ts';
import { cosmosSdk } from '../cosmos-sdk/preset.ts';
import type { Preset, Recognition } from '../preset.ts';

const celestiaApp: Preset = {
  ...cosmosSdk,
  title: 'celestia-app',
  binary: 'celestia-appd',
  switches_by_itself: true,
  tested_with: [],
  releases: {
    github: 'celestiaorg/celestia-app',
    assets: { 'linux/amd64': 'celestia-app_Linux_x86_64.tar.gz', 'linux/arm64': 'celestia-app_Linux_arm64.tar.gz' },
    member: 'celestia-appd',
    checksums: 'checksums.txt',
    image: 'ghcr.io/celestiaorg/celestia-app:v{version}',
    versions: { networks: ['mocha', 'arabica', 'corto'] },
  },
  hazards: [
    'The binary contains earlier application versions and switches by itself. ' +
      'Install it before the upgrade height, as an ordinary rollout and not as a fork.',
  ],
};

export const presets = { 'celestia-app': celestiaApp } as const;

export const recognitions: readonly Recognition[] = [
  {
    ...sdkChain('celestia-app', ['celestia-appd'], ['celestiaorg/celestia-app']),
    // Until the chain switches, an embedded older binary answers `abci_info`.
    version: { args: ['version'] },
  },
];
