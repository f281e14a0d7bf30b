import { OBSERVATION_FACTOR } from '../rollout/strategy/canary.ts';
import type { RolloutStrategyName } from '../state/rollout-strategy-name.ts';
import { timeText } from '../timed-fork/node-standing.ts';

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

/** A time before which a release must be running. Times are epoch milliseconds. */
export interface Deadline {
  readonly at: number;
  readonly isFork: boolean;
  readonly name: string;
  readonly readiness: string;
}

export interface PlannedTimes {
  readonly now: number;
  /** When the first node would start; null if no time is in sight. */
  readonly startAt: number | null;
  /** How long the rollout takes without pauses; null without earlier upgrades to go by. */
  readonly durationMs: number | null;
}

/** Says when a deadline is, and whether the rollout would be late for it. A deadline never holds a rollout back. */
export function deadlineWarning({ at, isFork, name, readiness }: Deadline, times: PlannedTimes): string {
  const { now, startAt, durationMs } = times;
  const when = `${timeText(at)} (${readiness})`;
  if (at <= now) return isFork ? `Fork ${name} activated at ${when}.` : `Upgrade ${name} was due at ${when}.`;
  const fact = isFork
    ? `Fork ${name} activates at ${when}. A release that knows it must be running before then.`
    : `Upgrade ${name} must be running by ${when}.`;
  if (startAt === null) return `${fact} This rollout has no start time in sight, so it may be too late.`;
  if (startAt >= at) return `${fact} This rollout is too late: it starts at ${timeText(startAt)}.`;
  if (durationMs === null) return `${fact} There is no estimate of how long this rollout takes.`;
  const end = Math.ceil((startAt + durationMs) / 1000) * 1000;
  return end > at ? `${fact} This rollout is too late: it is estimated to end at ${timeText(end)}.` : fact;
}
