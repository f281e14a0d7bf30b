import { bitcoinCore, litecoinCore } from './clients/bitcoin.ts';
import { celestiaApp, cometbft, cosmosSdk, gaia, osmosis } from './clients/cosmos.ts';
import { lighthouse } from './clients/ethereum-consensus.ts';
import { geth } from './clients/ethereum-execution.ts';
import type { Preset } from './preset.ts';

/** The built-in presets, by the name that a profile's `extends` gives. Profiles depend on a name, so it never changes. */
export const PRESETS = {
  'cosmos-sdk': cosmosSdk,
  cometbft,
  gaia,
  osmosis,
  'celestia-app': celestiaApp,
  geth,
  lighthouse,
  'bitcoin-core': bitcoinCore,
  'litecoin-core': litecoinCore,
} as const satisfies Record<string, Preset>;

export type PresetName = keyof typeof PRESETS;
export const PRESET_NAMES = Object.keys(PRESETS) as PresetName[];

export function presetNamed(name: unknown): Preset | null {
  return typeof name === 'string' && Object.hasOwn(PRESETS, name) ? PRESETS[name as PresetName] : null;
}

export function unknownPresetMessage(name: string): string {
  return `there is no preset ${JSON.stringify(name)}; the presets are ${PRESET_NAMES.join(', ')}`;
}
