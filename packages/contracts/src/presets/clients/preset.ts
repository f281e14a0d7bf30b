import type { ChainData } from '@hoodcloud/domain/plan/checkpoint-policy';
import type { RequiredStep } from '@hoodcloud/domain/release/find/upgrade-path';
import type { ChainProfile, ComponentHealthRules } from '../../files/chain-profile.ts';
import type { ChainRuntime } from '../../files/chain-runtime.ts';
import type { ReleaseSource } from '../../files/release-source.ts';

/**
 * What is known about one client. It is plain data, so that every bundle carries it without a parser; the tests check
 * each preset against the profile's schema.
 */
export interface Preset {
  readonly title: string;
  /** The component's name: the binary's file name, unless a beacon node has that too. Absent if it differs by chain. */
  readonly binary?: string;
  /** The real clients that a test runs this preset's probes against. Empty: it rests on documentation and source. */
  readonly tested_with: readonly string[];
  readonly node_types: readonly string[];
  readonly endpoints: readonly PresetEndpoint[];
  /**
   * The names of probe values begin with the client's family, because a node's components share one set of names. The
   * probes' methods and paths are allowed on every agent, so they must only read.
   */
  readonly health: ComponentHealthRules;
  readonly timing: PresetTiming;
  /** Defaults for the `budgets` of runtime.yaml. */
  readonly budgets: ChainRuntime['budgets'];
  /** The default of `free_space_gb` for a release that declares a migration. */
  readonly migration_free_space_gb?: number;
  readonly releases: ReleaseSource;
  /** What a checkpoint covers. Without it, the client gets none by default. */
  readonly chain_data?: ChainData;
  /** The client is a Cosmos SDK application, so `watch.governance` is on by default. */
  readonly has_governance?: true;
  /** One release runs both the old and the new rules, so it is installed before an upgrade's height. */
  readonly switches_by_itself?: true;
  /** Releases that have dropped old migrations. A manifest's `upgrades_from` replaces this. */
  readonly required_steps?: readonly RequiredStep[];
  /** What an operator should know before any upgrade of this client. Plans show it. */
  readonly hazards: readonly string[];
}

/** An address that the component needs in agent.yaml. */
export interface PresetEndpoint {
  /** A key of `endpoints`, or `metrics` for `metrics_url`. */
  readonly name: 'rpc' | 'beacon' | 'keymanager' | 'metrics';
  /** Without a required endpoint, health is unknown. */
  readonly required: boolean;
  readonly how_to_enable: string;
}

/** The settings of a profile's `health` that apply to the whole chain. */
export type PresetTiming = Partial<
  Record<
    keyof Pick<
      ChainProfile['health'],
      'max_block_interval_seconds' | 'health_wait_seconds' | 'startup_timeout_seconds' | 'probe_timeout_seconds'
    >,
    number
  >
>;

/** Roles are the operator's choice, so every preset allows the usual ones. */
export const NODE_TYPES: readonly string[] = ['full', 'validator', 'archive', 'rpc', 'sentry'];

/** The usual way to sign with OpenPGP: a detached signature beside each download. */
export const ASC_SIGNATURE = { format: 'openpgp', file: '{asset}.asc', covers: 'asset' } as const;
