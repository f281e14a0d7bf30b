import { type WireConfigEdit, wireConfigEdit, wireHaltConfig } from '@hoodcloud/contracts/files/config-edit';
import { type WireArgsChange, wireArgsChange } from '@hoodcloud/contracts/files/container-change';
import type { UpgradeManifest } from '@hoodcloud/contracts/files/upgrade-manifest';
import type { CheckpointMode } from '@hoodcloud/domain/plan/checkpoint-policy';
import type { ArtifactKind } from '@hoodcloud/domain/release/artifact-kind';
import type { SourceRule } from '@hoodcloud/domain/release/find/upgrade-path';
import type { ReleaseFile, ReleaseLayout } from '@hoodcloud/domain/release/target-artifact';
import type { RolloutRow } from '../store/rollout-row.ts';

/**
 * What a manifest says beyond its single download, as `rollouts.release_spec` stores it. Edits and arguments are lists,
 * as on the wire, because `jsonb` does not keep the order of keys. Stored values outlive releases, so only add fields.
 */
export interface ReleaseSpec {
  /** What a node must run now, by the manifest or preset and by the request. */
  readonly source_rules?: readonly SourceRule[];
  readonly layout?: ReleaseLayout;
  readonly checkpoint?: CheckpointMode;
  readonly downgrade_damages_data?: boolean;
  /** Artifacts by platform have their own files. */
  readonly target_files?: readonly ReleaseFile[];
  readonly config_edits?: readonly WireConfigEdit[];
  readonly halt_config?: WireConfigEdit;
  /** The manifest declares a halt height. Agents can also swap at a height that the chain runs through. */
  readonly halts?: true;
  readonly free_space_gb?: number;
  readonly container_args?: WireArgsChange;
  /** The manifest has `drift: fail` written out. */
  readonly refuse_first_write?: true;
  /** The manifest has `link: follow` written out. */
  readonly follow_link?: true;
}

/** A rollout's row or draft. The value is null, or absent in a group's drafts from 0.1.0, if there is nothing to say. */
export interface WithReleaseSpec {
  readonly release_spec: unknown;
}

/** Null for a manifest that uses none of the fields. */
export function releaseSpecOfManifest(manifest: UpgradeManifest): ReleaseSpec | null {
  const { layout, target_files, config_edits = [], container, drift, fork } = manifest;
  const { checkpoint, downgrade_damages_data } = manifest.state_compatibility;
  const { free_space_gb } = manifest.state_compatibility;
  const spec: ReleaseSpec = {
    ...(checkpoint && { checkpoint }),
    ...(downgrade_damages_data !== undefined && { downgrade_damages_data }),
    ...(layout && { layout }),
    ...(target_files && { target_files }),
    ...(config_edits.length > 0 && { config_edits: config_edits.map(wireConfigEdit) }),
    ...(fork?.halt_config && fork.halt_height && { halt_config: wireHaltConfig(fork.halt_config, fork.halt_height) }),
    ...(fork?.halt_height && { halts: true }),
    ...(free_space_gb !== undefined && { free_space_gb }),
    ...(container && { container_args: wireArgsChange(container.args) }),
    ...(manifest.link === 'follow' && { follow_link: true }),
    ...(drift === 'fail' && { refuse_first_write: true }),
  };
  return Object.keys(spec).length === 0 ? null : spec;
}

export function releaseSpecOf({ release_spec }: WithReleaseSpec): ReleaseSpec {
  return (release_spec ?? {}) as ReleaseSpec;
}

/** How many changes the upgrade makes whose result only the host can compute: edited files and container arguments. */
export function countHostEdits(release: WithReleaseSpec, onNodesOf?: ArtifactKind): number {
  const { config_edits = [], container_args } = releaseSpecOf(release);
  return config_edits.length + (container_args && onNodesOf !== 'file' ? 1 : 0);
}

/** The name that a node's plan file must have; null unless the rollout is activated by a plan. */
export function planNameOf(
  rollout: Pick<RolloutRow, 'activation' | 'plan_name' | 'release_name' | 'upgrade_id'>,
): string | null {
  if (rollout.activation !== 'plan') return null;
  // Rollouts stored before `plan_name` existed fall back to their release name or upgrade id.
  return rollout.plan_name ?? rollout.release_name ?? rollout.upgrade_id;
}

/** The height of a rollout that is known to be a fork; null for any other. */
export function forkHeightOf(rollout: RolloutRow): number | null {
  const { halts, halt_config } = releaseSpecOf(rollout);
  return rollout.activation === 'plan' || halts || halt_config ? rollout.start_at_height : null;
}
