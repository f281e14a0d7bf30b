import { ROLLOUT_STATUSES } from './rollout-status.ts';
import type { TransitionTable } from './transition.ts';

/** The statuses of a rollout group: those of a rollout, and `partial` (spec "Status Enums"). */
export const ROLLOUT_GROUP_STATUSES = [...ROLLOUT_STATUSES, 'partial'] as const;
export type RolloutGroupStatus = (typeof ROLLOUT_GROUP_STATUSES)[number];

export const ROLLOUT_GROUP_TRANSITIONS: TransitionTable<RolloutGroupStatus> = {
  pending: ['running', 'canceled'],
  running: ['paused', 'completed', 'failed', 'canceled', 'rolled_back', 'partial'],
  paused: ['running', 'canceled', 'failed'],
  completed: ['running'],
  failed: ['running'],
  canceled: ['running'],
  partial: ['running'],
  rolled_back: [],
};

/** What happens to a group when one of its components fails (spec "RolloutGroupWorkflow"). */
export const FAILURE_POLICIES = ['partial_ok', 'rollback_all', 'manual'] as const;
export type FailurePolicy = (typeof FAILURE_POLICIES)[number];
