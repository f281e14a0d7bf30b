import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { type GovernanceWatch, governanceWatchSchema } from '@hoodcloud/contracts/files/profile-watch';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';

/** A chain whose governance is read. */
export interface WatchedChain extends Omit<GovernanceWatch, 'enabled'> {
  readonly chain: string;
  readonly binary: string;
  /** The binary's path inside a release's archive, if it is the same in every release. */
  readonly member: string | null;
}

const DEFAULTS = governanceWatchSchema.parse({});

/** @returns null if the profile does not ask for it, by a preset or by `watch.governance` */
export function watchedChain(profile: ChainProfile): WatchedChain | null {
  const ofPreset = profile.binaries.find(({ name }) => presetOf(profile, name)?.has_governance);
  const watch = profile.watch?.governance ?? (ofPreset && DEFAULTS);
  const binary = watch?.binary ?? (ofPreset ?? profile.binaries[0])?.name;
  if (!watch?.enabled || binary === undefined) return null;
  const member = profile.binaries.find(({ name }) => name === binary)?.releases?.member;
  return { ...watch, chain: profile.chain_profile_id, binary, member: member && !member.includes('{') ? member : null };
}
