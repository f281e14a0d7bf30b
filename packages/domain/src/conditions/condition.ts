import type { Reason } from '../reasons/reasons.ts';

/** Unknown is neither good nor bad: it passes no gate, and ends no incident. */
export const CONDITION_STATUSES = ['true', 'false', 'unknown'] as const;
export type ConditionStatus = (typeof CONDITION_STATUSES)[number];

/** The answer to one question about a node, a chain or a rollout. */
export interface Condition {
  readonly status: ConditionStatus;
  /** Null if there is nothing to explain. */
  readonly reason: Reason | null;
}

export const TRUE: Condition = { status: 'true', reason: null };

export function falseBecause(reason: Reason): Condition {
  return { status: 'false', reason };
}

export function unknownBecause(reason: Reason): Condition {
  return { status: 'unknown', reason };
}
