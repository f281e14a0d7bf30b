import { OBSERVATION_FACTOR } from '../rollout/strategy/canary.ts';
import type { RolloutStrategyName } from '../state/rollout-strategy-name.ts';

/** How long successful upgrades of the same binary on the same chain took, in milliseconds. */
export interface PastUpgrades {
  readonly upgrades: number;
  /** The median time from the start to the passed health check, excluding the health wait. */
  readonly workMs: number;
  /** Median between the stop of the old and the start of the new version; null when none was measured. */
  readonly downtimeMs: number | null;
}

export interface EstimateInput {
  readonly strategy: RolloutStrategyName;
  /** Nodes of each batch, in order. */
  readonly batchSizes: readonly number[];
  readonly maxInFlight: number | null;
  readonly healthWaitMs: number;
  readonly skipValidation: boolean;
  readonly past: PastUpgrades;
}

export interface Estimate {
  /** One node, including its health check. */
  readonly nodeMs: number;
  /** The whole rollout without pauses or failures. Time spent waiting for approval is not included. */
  readonly rolloutMs: number;
}

/** Estimates a rollout's duration from the median of earlier upgrades. */
export function estimateRollout(input: EstimateInput): Estimate {
  const { batchSizes, maxInFlight, healthWaitMs, skipValidation, strategy, past } = input;
  const nodeMs = past.workMs + (skipValidation ? 0 : healthWaitMs);
  const waves = batchSizes.reduce((sum, size) => sum + Math.ceil(size / Math.min(size, maxInFlight ?? size)), 0);
  const watched = strategy === 'canary' && batchSizes.length > 1 ? OBSERVATION_FACTOR * healthWaitMs : 0;
  return { nodeMs, rolloutMs: waves * nodeMs + watched };
}
