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
  /** `retry` and `skip` name a node, and `force` may; null for the others. */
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

/** The net effect of a rollout's controls. Each field is the control in force, or null. */
export interface EffectiveControls {
  readonly start: RolloutControl | null;
  /** A pause that no later resume has lifted. */
  readonly pause: RolloutControl | null;
  /** The latest resume; it acknowledges the failures that came before it. */
  readonly resume: RolloutControl | null;
  /** Sticky: only a later rollback replaces it. */
  readonly cancel: RolloutControl | null;
  readonly rollback: RolloutControl | null;
  readonly force: RolloutControl | null;
  /** The latest approval. `approvalCounts` decides whether it is still valid for the canaries. */
  readonly approval: RolloutControl | null;
}

const NONE: EffectiveControls = {
  start: null,
  pause: null,
  resume: null,
  cancel: null,
  rollback: null,
  force: null,
  approval: null,
};

type Step = (before: EffectiveControls, control: RolloutControl) => EffectiveControls;

/** `retry` and `skip` act on rows (requested attempt, status), so they change nothing here. */
const unchanged: Step = (before) => before;

const STEPS: Readonly<Record<RolloutControlKind, Step>> = {
  start: (before, start) => ({ ...before, start }),
  // Only a rollback can follow a cancel, so a later pause or resume has no effect.
  pause: (before, pause) => (before.cancel ? before : { ...before, pause }),
  resume: (before, resume) => (before.cancel ? before : { ...before, resume, pause: null }),
  cancel: (before, cancel) => ({ ...before, cancel, pause: null, rollback: null }),
  // The last one wins and clears what contradicts it.
  rollback: (before, rollback) => ({ ...before, rollback, cancel: null, pause: null }),
  // One that names a node only accepts its stalled health check.
  force: (before, force) => (force.nodeId ? before : { ...before, force }),
  approve_canary: (before, approval) => ({ ...before, approval }),
  retry: unchanged,
  skip: unchanged,
};

/** Folds the controls, oldest first, into what is in force now. */
export function effectiveControls(controls: readonly RolloutControl[]): EffectiveControls {
  return controls.reduce((before, control) => STEPS[control.kind](before, control), NONE);
}
