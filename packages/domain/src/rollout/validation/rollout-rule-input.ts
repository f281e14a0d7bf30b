import type { MigrationType, RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import type { BatchOrder } from '../batching/batch-order.ts';

/** The kind of artifact that a node takes. Rules depend on this, never on the runtime. */
export type ArtifactKind = 'file' | 'image';

/** One artifact and its request field, such as `artifacts.linux/amd64`; null for the specification's own fields. */
export interface RuledArtifact {
  readonly field: string | null;
  readonly url: string;
  readonly checksum: string;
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
