import { rulesOfFoundHealth } from '@hoodcloud/contracts/presets/found-health';
import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import { profileFromPresets, withComponents } from '@hoodcloud/contracts/presets/profile-text';
import { profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import type { Db } from '../db/database.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { ConfigFileNotFoundError } from '../manifests/config-dir.ts';
import { changeStoredProfile, storeChainFiles } from '../manifests/stored-files.ts';
import { UnknownNodeTypeError } from '../nodes/node-service.ts';
import type { ChainNeeds, PrepareChain } from './enroll-host.ts';

/** A host only names presets. The profile's text comes from this control plane's own copy of them. */
export function chainsFromPresets(files: ChainFiles): PrepareChain {
  return async (tx, nodes, actor) => {
    const notes: string[] = [];
    for (const chainId of new Set(nodes.map((node) => node.chainId))) {
      const ofChain = nodes.filter((node) => node.chainId === chainId);
      notes.push(...(await prepareChain(tx, files, chainId, ofChain, actor)));
    }
    return notes;
  };
}

async function prepareChain(
  tx: Db,
  files: ChainFiles,
  chainId: string,
  nodes: readonly ChainNeeds[],
  actor: string,
): Promise<string[]> {
  const byName = new Map(nodes.flatMap(({ components }) => components.map((one) => [one.binaryName, one] as const)));
  const components = [...byName.values()].map(({ binaryName, preset, artifactKind, health }) => ({
    health,
    name: binaryName,
    preset: presetNamed(preset) ? preset : '',
    artifactKind,
  }));
  const known = components.filter(({ name, preset, health }) => preset !== '' || rulesOfFoundHealth(name, health));
  const notes: string[] = [];
  const { chains } = await files.latest(chainId);
  let profile = await profileOf(chains, chainId);
  if (profile === null && known.length > 0) {
    const file = { path: `${chainId}/profile.yaml`, content: profileFromPresets(chainId, known) };
    const stored = await storeChainFiles(tx, files, { chainProfileId: chainId, files: [file], actor });
    profile = await profileOf(stored.chains, chainId);
    const sources = known.map(({ name, preset }) => preset || `the health check that discovery found for ${name}`);
    const verb = known.every(({ preset }) => preset !== '') ? 'extends' : 'uses';
    notes.push(`The chain ${chainId} is new. Its profile ${verb} ${sources.join(' and ')}.`);
  }
  if (profile === null) return [`No preset fits ${chainId}. Write ${chainId}/profile.yaml before you upgrade it.`];
  const listed = profile.binaries.map(({ name }) => name);
  const added = known.filter(({ name }) => !listed.includes(name));
  const add = (text: string): string => withComponents(chainId, text, added);
  const changed = added.length > 0 && (await changeStoredProfile(tx, files, { chainProfileId: chainId, actor }, add));
  if (changed) {
    profile = (await changed.chains.profile(chainId)).profile;
    notes.push(`Added ${added.map(({ name }) => name).join(' and ')} to the profile of ${chainId}.`);
  }
  const { node_types: types, binaries } = profile;
  const stranger = nodes.find(({ nodeType }) => !types.includes(nodeType));
  if (stranger) throw new UnknownNodeTypeError(stranger.nodeType, chainId, types);
  const isOwnFile = (await chains.file(chainId, profilePath(chainId)))?.origin === 'source';
  for (const { name, preset } of components.filter(({ name }) => !binaries.some((binary) => binary.name === name))) {
    const entry = preset === '' ? `{ name: ${name} }` : `{ name: ${name}, extends: ${preset} }`;
    const advice = isOwnFile ? `Add ${entry} to its binaries` : `Run "hoodctl chain add-client ${chainId} ${name}"`;
    notes.push(`The profile of ${chainId} does not list ${name}. ${advice} before you upgrade it.`);
  }
  return notes;
}

async function profileOf(chains: Pick<ChainFiles, 'profile'>, chainId: string) {
  try {
    return (await chains.profile(chainId)).profile;
  } catch (error) {
    if (error instanceof ConfigFileNotFoundError) return null;
    throw error;
  }
}
