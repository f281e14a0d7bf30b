import type { RolloutStatus } from './rollout-status.ts';

/**
 * The controls that an operator can send to a rollout (rows of `rollout_controls`): the specification's signals and the
 * API's control endpoints.
 */
export const ROLLOUT_CONTROLS = [
  'start',
  'pause',
  'resume',
  'cancel',
  'force',
  'approve_canary',
  'rollback',
  'retry',
  'skip',
] as const;
export type RolloutControlKind = (typeof ROLLOUT_CONTROLS)[number];

/** One stored control, oldest first in a snapshot. Times are epoch milliseconds. */
export interface RolloutControl {
  readonly id: string;
  readonly kind: RolloutControlKind;
  readonly actor: string;
  readonly reason: string | null;
  readonly createdAt: number;
  /** `retry` and `skip` name a node; null for the others. */
  readonly nodeId: string | null;
  /** `resume` acknowledges the failures so far. This is their count when it was requested. */
  readonly failuresAcknowledged: number | null;
}

/** The statuses in which each control is allowed. Further conditions are in `control-verdict.ts`. */
export const CONTROL_LEGAL_IN: Readonly<Record<RolloutControlKind, readonly RolloutStatus[]>> = {
  start: ['pending'],
  pause: ['running'],
  resume: ['running', 'paused'],
  cancel: ['pending', 'running', 'paused'],
  force: ['pending', 'running', 'paused'],
  approve_canary: ['running', 'paused'],
  rollback: ['running', 'paused', 'completed', 'failed', 'canceled'],
  retry: ['running', 'paused', 'completed', 'failed', 'rolled_back'],
  skip: ['pending', 'running', 'paused'],
};
