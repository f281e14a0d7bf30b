import type { Reason } from '../../reasons/reasons.ts';
import type { RolloutStatus } from '../../state/rollout-status.ts';

/** The workflow starts at most this many child workflows per decision, then continues as new. */
export const MAX_NODES_PER_ANSWER = 500;

/** An offer that no worker took is repeated after this time. */
export const OFFER_AGAIN_AFTER_MS = 30_000;

export interface NodeToRun {
  readonly nodeId: string;
  readonly attempt: number;
}

/** What a rollout does next. `status` is the status its row should have; the caller writes it when it differs. */
export type RolloutDecision =
  | {
      readonly kind: 'run';
      readonly status: RolloutStatus;
      readonly nodes: readonly NodeToRun[];
      readonly reasons: readonly Reason[];
    }
  | SharedDecision<RolloutStatus>;

/** The decisions that rollouts and groups have in common. */
export type SharedDecision<Status> =
  | {
      readonly kind: 'wait';
      readonly status: Status;
      readonly until: number | null;
      readonly reasons: readonly Reason[];
    }
  | { readonly kind: 'pause'; readonly status: 'paused'; readonly reason: Reason; readonly reasons: readonly Reason[] }
  | { readonly kind: 'roll_back'; readonly reason: Reason }
  | { readonly kind: 'finish'; readonly status: Status; readonly reason: Reason };
