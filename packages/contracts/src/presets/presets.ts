import { CLIENTS } from './client-list.ts';
import type { Preset } from './clients/preset.ts';

/** The built-in presets, by the name that a profile's `extends` gives. Profiles depend on a name, so it never changes. */
export const PRESETS: Readonly<Record<PresetName, Preset>> = Object.assign(
  {},
  ...CLIENTS.map(({ presets }) => presets),
);

type NamesOf<Client> = Client extends { presets: Record<infer Name, Preset> } ? Name : never;
export type PresetName = NamesOf<(typeof CLIENTS)[number]>;
export const PRESET_NAMES = Object.keys(PRESETS) as PresetName[];

export function presetNamed(name: unknown): Preset | null {
  return typeof name === 'string' && Object.hasOwn(PRESETS, name) ? PRESETS[name as PresetName] : null;
}

export function unknownPresetMessage(name: string): string {
  return `there is no preset ${JSON.stringify(name)}; the presets are ${PRESET_NAMES.join(', ')}`;
}
