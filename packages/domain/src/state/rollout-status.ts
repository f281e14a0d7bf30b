import type { TransitionTable } from './transition.ts';

/** The statuses of a rollout (spec "Status Enums"). */
export const ROLLOUT_STATUSES = [
  'pending',
  'running',
  'paused',
  'completed',
  'failed',
  'canceled',
  'rolled_back',
] as const;
export type RolloutStatus = (typeof ROLLOUT_STATUSES)[number];

/** Statuses that block other rollouts on the chain, as in the specification's partial unique index. */
export const ACTIVE_ROLLOUT_STATUSES = ['pending', 'running', 'paused'] as const satisfies readonly RolloutStatus[];

/** A rollback is the same rollout with direction `rollback`. */
export const ROLLOUT_DIRECTIONS = ['upgrade', 'rollback'] as const;
export type RolloutDirection = (typeof ROLLOUT_DIRECTIONS)[number];

/**
 * The edges of the specification's diagram, plus those that a rollback needs.
 * `completed | failed | canceled -> running` and `-> rolled_back` happen only for a rollback. `failed` becomes
 * `completed` or `rolled_back` when retries have repaired the nodes that made it fail.
 */
export const ROLLOUT_TRANSITIONS: TransitionTable<RolloutStatus> = {
  pending: ['running', 'canceled'],
  running: ['paused', 'completed', 'failed', 'canceled', 'rolled_back'],
  paused: ['running', 'canceled', 'failed'],
  completed: ['running'],
  failed: ['running', 'completed', 'rolled_back'],
  canceled: ['running'],
  rolled_back: [],
};

/** Whether a rollout in this status is over, unless a rollback opens it again. */
export function isEndedRollout(status: RolloutStatus): boolean {
  return !(ACTIVE_ROLLOUT_STATUSES as readonly RolloutStatus[]).includes(status);
}
