import { type ArtifactKind, isImageKey } from '../../release/artifact-kind.ts';
import type { MigrationType, RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import type { BatchOrder } from '../batching/batch-order.ts';

/** One artifact and its request field, such as `artifacts.linux/amd64`; null for the specification's own fields. */
export interface RuledArtifact {
  readonly field: string | null;
  readonly url: string;
  readonly checksum: string;
}

/** The kind that an artifact has to be: an image under a key such as `image/amd64`, and otherwise the rollout's. */
export function requiredKind({ field }: Pick<RuledArtifact, 'field'>, ofRollout: ArtifactKind): ArtifactKind {
  return isImageKey(field?.slice('artifacts.'.length) ?? '') ? 'image' : ofRollout;
}

/** A rollout that someone wants to create, manifest and defaults filled in. Durations in milliseconds. */
export interface RolloutRuleInput {
  readonly artifactKind: ArtifactKind;
  /** Null in auto mode: each node's recorded version. */
  readonly sourceVersion: string | null;
  readonly targetVersion: string;
  /** What nodes download; one, or one for each platform. */
  readonly artifacts: readonly RuledArtifact[];
  /** How many files `config_changes` names. */
  readonly configChangeCount: number;
  readonly manifestContentHash: string | null;
  readonly migrationType: MigrationType;
  /** The whole chain halts for this upgrade, so no node can go first. */
  readonly isFork?: boolean;
  readonly recoveryPlan: string | null;
  readonly acknowledgeStateRisk: boolean;
  /** The chain's active rollout or group, or null. The database's unique index is the final check. */
  readonly activeRolloutId: string | null;
  readonly strategy: RolloutStrategyName;
  readonly order: BatchOrder;
  readonly batchSize: number;
  /** Null: not given. */
  readonly canarySize: number | null;
  readonly failureThreshold: number;
  readonly maxFailures: number | null;
  readonly minAttempted: number;
  readonly maxInFlight: number | null;
  readonly healthWaitMs: number;
  /** Eligible nodes as known now; null when they are not known yet. */
  readonly eligibleNodes: number | null;
}
