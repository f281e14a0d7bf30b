import { compareVersions, isSameMinor } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import type { MigrationType } from '../state/rollout-strategy-name.ts';

/** What a manifest may ask for. */
export const CHECKPOINT_MODES = ['auto', 'required', 'off'] as const;
export type CheckpointMode = (typeof CHECKPOINT_MODES)[number];

export const CHECKPOINT_METHODS = ['reflinks', 'hard_links', 'copy'] as const;
export type CheckpointMethod = (typeof CHECKPOINT_METHODS)[number];

/** How long copying may be expected to take, and how long it may make no progress. */
export const DEFAULT_CHECKPOINT_MS = 60_000;

/** What a preset knows about its client's data. Paths are relative to the data directory; `*` matches within a name. */
export interface ChainData {
  /** What may be restored. Everything else stays live. */
  readonly paths: readonly string[];
  readonly exclude?: readonly string[];
  /** A validator keeps its signing state inside the chain database, so a restore could make it sign twice. */
  readonly signs_in_database?: true;
  /**
   * When the client is known to leave data that the previous release cannot open: at any `release`, at a new `minor`
   * version, or only at a `fork`. If that is unknown, a new minor version takes a checkpoint as a precaution.
   */
  readonly one_way_at?: 'release' | 'minor' | 'fork';
  /** A release damages the data that a release with another minor version has written. */
  readonly downgrade_damages_data?: true;
}

export interface DataFacts {
  readonly migrationType: MigrationType;
  readonly isFork: boolean;
  readonly manifest: { readonly checkpoint?: CheckpointMode; readonly downgrade_damages_data?: boolean };
  /** Null without a preset. */
  readonly preset: {
    readonly chain_data?: ChainData;
    readonly releases?: { readonly versions?: VersionScheme | undefined };
  } | null;
  /** The version before the upgrade; null if unknown. */
  readonly from: string | null;
  readonly to: string;
}

/** How an upgrade protects the chain data. The fields are those of the agent protocol. */
export interface CheckpointPolicy {
  readonly mode: CheckpointMode | 'implied';
  readonly paths: string[];
  readonly exclude: string[];
  readonly signsInDatabase: boolean;
  readonly damageStatedBy: 'manifest' | 'preset' | '';
}

/** Null if the upgrade takes no checkpoint and the old release may be started on the newer data. */
export function checkpointPolicy(facts: DataFacts): CheckpointPolicy | null {
  const damageStatedBy = whoStatesDamage(facts);
  const mode = facts.manifest.checkpoint ?? defaultMode(facts, damageStatedBy !== '');
  if (mode === 'off' && damageStatedBy === '') return null;
  const { paths = [], exclude = [], signs_in_database = false } = facts.preset?.chain_data ?? {};
  return { mode, paths: [...paths], exclude: [...exclude], signsInDatabase: signs_in_database, damageStatedBy };
}

/** Whether the manifest or the preset says that the old release may not open the data that the new one leaves. */
export function isOneWay(facts: DataFacts): boolean {
  if (facts.migrationType === 'breaking' || whoStatesDamage(facts) !== '') return true;
  return facts.preset?.chain_data?.one_way_at !== undefined && mayMigrate(facts);
}

/** Clients migrate without saying so, and a manifest's `none` is only its default. */
function mayMigrate({ preset, migrationType, from, to }: DataFacts): boolean {
  if (preset?.chain_data === undefined || migrationType === 'compatible') return false;
  const [at, scheme] = [preset.chain_data.one_way_at, preset.releases?.versions];
  if (at === 'fork' || from === to) return false;
  return from === null || (at === 'release' ? compareVersions(from, to, scheme) !== 0 : !isSameMinor(from, to, scheme));
}

function defaultMode(facts: DataFacts, damages: boolean): CheckpointPolicy['mode'] {
  const { migrationType, isFork, preset } = facts;
  // Such a client has nothing that is known to be safe to restore. A validator client's data is all signing state.
  if (preset !== null && preset.chain_data === undefined) return 'off';
  if (migrationType === 'breaking' || damages) return 'auto';
  // A fork usually migrates the data, and no proposal says so.
  if (isFork && preset !== null) return 'implied';
  return mayMigrate(facts) ? 'auto' : 'off';
}

function whoStatesDamage({ manifest, preset, migrationType, from, to }: DataFacts): CheckpointPolicy['damageStatedBy'] {
  if (manifest.downgrade_damages_data !== undefined) return manifest.downgrade_damages_data ? 'manifest' : '';
  if (!preset?.chain_data?.downgrade_damages_data || migrationType === 'compatible') return '';
  return migrationType === 'none' && from !== null && isSameMinor(from, to, preset.releases?.versions) ? '' : 'preset';
}
