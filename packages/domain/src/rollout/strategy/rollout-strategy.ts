import type { Reason } from '../../reasons/reasons.ts';
import type { DecisionContext } from '../snapshot/decision-context.ts';

/** Whether the batch may start: `go`, `wait` (for a time or an operator), or `stop` (the rollout pauses). */
export type BatchVerdict =
  | { readonly kind: 'go' }
  | { readonly kind: 'wait'; readonly reasons: readonly Reason[]; readonly until: number | null }
  | { readonly kind: 'stop'; readonly reason: Reason };

export const GO: BatchVerdict = { kind: 'go' };

/** What distinguishes a strategy from the others (spec "Rollout Strategies"). */
export interface RolloutStrategy {
  /** Whether the first batch is the canary batch. */
  readonly hasCanaries: boolean;
  /** Whether all nodes are in a single batch. */
  readonly inOneBatch: boolean;
  /** Whether nodes are shuffled with the rollout's seed, which makes canaries random, or sorted by id. */
  readonly shuffled: boolean;
  /** Whether rows of `batchIndex` may start. Called once all earlier batches have finished. */
  readonly beforeBatch: (context: DecisionContext, batchIndex: number) => BatchVerdict;
  /** Whether a halted chain keeps further nodes from being stopped. */
  readonly stopsOnHaltedChain: boolean;
}
