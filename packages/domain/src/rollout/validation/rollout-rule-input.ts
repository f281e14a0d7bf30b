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

/** The number of a creation-time rule in the specification, or `range` for an invalid number. */
export type RuleId = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 'range';

/** One broken rule: all of them are reported at once (422). */
export interface Violation {
  readonly rule: RuleId;
  /** Stable, for programs. */
  readonly code: string;
  /** Field of the request, snake_case. */
  readonly field: string;
  /** The message for the operator: what is wrong and what to do. */
  readonly message: string;
}

export function violation(rule: RuleId, code: string, field: string, message: string): Violation {
  return { rule, code, field, message };
}
