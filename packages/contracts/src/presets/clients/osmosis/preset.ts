import { sdkChain } from '../cosmos-recognition.ts';
import { cosmosSdk } from '../cosmos-sdk/preset.ts';
import type { Preset, Recognition } from '../preset.ts';

const osmosis: Preset = {
  ...cosmosSdk,
  title: 'Osmosis',
  binary: 'osmosisd',
  tested_with: [],
  releases: {
    github: 'osmosis-labs/osmosis',
    assets: { 'linux/amd64': 'osmosisd-{version}-linux-amd64', 'linux/arm64': 'osmosisd-{version}-linux-arm64' },
    checksums: 'sha256sum.txt',
    image: 'osmolabs/osmosis:{version}',
  },
  hazards: [
    ...cosmosSdk.hazards,
    'Every start resets some config keys, such as timeout_commit, unless osmosisd runs with --reject-config-defaults.',
  ],
};

export const presets = { osmosis } as const;

export const recognitions: readonly Recognition[] = [sdkChain('osmosis', ['osmosisd'], ['osmolabs/osmosis'])];
