import { Document, isSeq, parseDocument } from 'yaml';
import { parseYamlFile } from '../files/yaml-file.ts';
import { NODE_TYPES } from './clients/preset.ts';
import { extendedProfileSchema } from './extended-profile.ts';
import { type FoundHealth, rulesOfFoundHealth } from './found-health.ts';

/** A component that a host runs. */
export interface PresetComponent {
  /** Its `binary_name`. */
  readonly name: string;
  /** Empty for a client without one, which needs `health`. */
  readonly preset: string;
  readonly health?: FoundHealth | undefined;
  readonly artifactKind: 'file' | 'image';
  readonly knownVersions?: readonly { readonly version: string; readonly checksum: string }[];
}

/**
 * The profile.yaml of a chain whose components follow presets or have discovered health rules. Such a chain needs no runtime.yaml.
 * @param components the first one that has a height gives the chain's
 * @throws FileFormatError for an unknown preset or an invalid name
 */
export function profileFromPresets(chainProfileId: string, components: readonly PresetComponent[]): string {
  const [first] = components;
  const found =
    first && components.every(({ preset }) => preset === '') && rulesOfFoundHealth(first.name, first.health);
  const document = new Document(
    {
      chain_profile_id: chainProfileId,
      binaries: components.map(entryOf),
      ...(found && { node_types: NODE_TYPES, health: { ...found.health, ...found.timing } }),
    },
    { aliasDuplicateObjects: false },
  );
  document.commentBefore = ' "hoodctl preset show NAME" prints what a preset provides. Fields set here override it.';
  return checked(chainProfileId, document.toString());
}

/**
 * Adds the components that a profile does not list yet, and keeps everything else, including comments.
 * @returns the same text if it lists them all
 * @throws FileFormatError if the profile is invalid, before or after
 */
export function withComponents(chainProfileId: string, text: string, components: readonly PresetComponent[]): string {
  const { binaries } = parseYamlFile(`${chainProfileId}/profile.yaml`, text, extendedProfileSchema);
  const added = components.filter(({ name }) => !binaries.some((binary) => binary.name === name));
  if (added.length === 0) return text;
  const document = parseDocument(text);
  if (!isSeq(document.get('binaries'))) {
    document.set('binaries', document.createNode(binaries.map(({ name }) => ({ name }))));
  }
  for (const component of added) document.addIn(['binaries'], document.createNode(entryOf(component)));
  return checked(chainProfileId, document.toString({ lineWidth: 0 }));
}

/**
 * Makes a component of a generated profile follow a preset, in place of another preset or of discovered health rules.
 * @throws FileFormatError for an unknown preset
 */
export function withPreset(chainProfileId: string, text: string, name: string, preset: string): string {
  const { binaries } = parseYamlFile(`${chainProfileId}/profile.yaml`, text, extendedProfileSchema);
  const index = binaries.findIndex((binary) => binary.name === name);
  if (index < 0) return withComponents(chainProfileId, text, [{ name, preset, artifactKind: 'file' }]);
  if (binaries[index]?.extends === preset) return text;
  const document = parseDocument(text);
  document.setIn(['binaries', index, 'extends'], preset);
  document.deleteIn(['binaries', index, 'health']);
  // The chain's rules were a copy of its first component's.
  if (index === 0) document.delete('health');
  return checked(chainProfileId, document.toString({ lineWidth: 0 }));
}

function entryOf({ name, preset, artifactKind, health, knownVersions = [] }: PresetComponent): object {
  return {
    name,
    ...(preset === '' ? { health: rulesOfFoundHealth(name, health)?.health } : { extends: preset }),
    ...(artifactKind === 'image' && { artifact_kind: artifactKind }),
    ...(knownVersions.length > 0 && { known_versions: knownVersions }),
  };
}

function checked(chainProfileId: string, text: string): string {
  parseYamlFile(`${chainProfileId}/profile.yaml`, text, extendedProfileSchema);
  return text;
}
