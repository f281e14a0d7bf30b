import { cometbft } from '../cometbft/preset.ts';
import { sdkChain } from '../cosmos-recognition.ts';
import type { Preset, Recognition } from '../preset.ts';

const { binary: _, ...anyBinary } = cometbft;

export const UNDECLARED_FORK =
  "The binary of a governance upgrade fails before the plan's height, and the old one fails after it. " +
  'Declare such an upgrade as a fork.';

export const cosmosSdk: Preset = {
  ...anyBinary,
  title: 'Any Cosmos SDK chain',
  tested_with: ['a Cosmos SDK v0.55 chain'],
  budgets: { acquire_seconds: 900, stop_seconds: 300, start_seconds: 60 },
  releases: {},
  has_governance: true,
  hazards: [UNDECLARED_FORK],
};

export const presets = { 'cosmos-sdk': cosmosSdk } as const;

export const recognitions: readonly Recognition[] = [sdkChain('cosmos-sdk', [], [])];
