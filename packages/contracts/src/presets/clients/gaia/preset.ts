import { sdkChain } from '../cosmos-recognition.ts';
import { cosmosSdk } from '../cosmos-sdk/preset.ts';
import type { Preset, Recognition } from '../preset.ts';

const gaia: Preset = {
  ...cosmosSdk,
  title: 'Gaia (Cosmos Hub)',
  binary: 'gaiad',
  tested_with: [],
  releases: {
    github: 'cosmos/gaia',
    assets: { 'linux/amd64': 'gaiad-v{version}-linux-amd64' },
    checksums: 'SHA256SUMS-v{version}.txt',
    image: 'ghcr.io/cosmos/gaia:v{version}',
  },
};

export const presets = { gaia } as const;

export const recognitions: readonly Recognition[] = [sdkChain('gaia', ['gaiad'], ['cosmos/gaia'])];
