import { agave } from './agave.ts';
import { avalanchego } from './avalanchego.ts';
import { bitcoinCore, litecoinCore } from './bitcoin.ts';
import { cardanoNode } from './cardano-node.ts';
import { celestiaNode } from './celestia-node.ts';
import { celestiaApp, cometbft, cosmosSdk, gaia, osmosis } from './cosmos.ts';
import {
  lighthouse,
  lighthouseValidator,
  lodestar,
  lodestarValidator,
  nimbus,
  nimbusValidator,
  prysm,
  prysmValidator,
  teku,
  tekuValidator,
} from './ethereum-consensus.ts';
import { besu, erigon, geth, nethermind, reth } from './ethereum-execution.ts';
import { monero } from './monero.ts';
import { near } from './near.ts';
import { opNode } from './op-node.ts';
import { polkadot } from './polkadot.ts';
import type { Preset } from './preset.ts';
import { sui } from './sui.ts';

/** The built-in presets, by the name that a profile's `extends` gives. Profiles depend on a name, so it never changes. */
export const PRESETS = {
  'cosmos-sdk': cosmosSdk,
  cometbft,
  gaia,
  osmosis,
  'celestia-app': celestiaApp,
  'celestia-node': celestiaNode,
  geth,
  nethermind,
  besu,
  reth,
  erigon,
  lighthouse,
  'lighthouse-validator': lighthouseValidator,
  prysm,
  'prysm-validator': prysmValidator,
  teku,
  'teku-validator': tekuValidator,
  nimbus,
  'nimbus-validator': nimbusValidator,
  lodestar,
  'lodestar-validator': lodestarValidator,
  'op-node': opNode,
  'bitcoin-core': bitcoinCore,
  'litecoin-core': litecoinCore,
  polkadot,
  agave,
  avalanchego,
  near,
  sui,
  monero,
  'cardano-node': cardanoNode,
} as const satisfies Record<string, Preset>;

export type PresetName = keyof typeof PRESETS;
export const PRESET_NAMES = Object.keys(PRESETS) as PresetName[];

export function presetNamed(name: unknown): Preset | null {
  return typeof name === 'string' && Object.hasOwn(PRESETS, name) ? PRESETS[name as PresetName] : null;
}

export function unknownPresetMessage(name: string): string {
  return `there is no preset ${JSON.stringify(name)}; the presets are ${PRESET_NAMES.join(', ')}`;
}
