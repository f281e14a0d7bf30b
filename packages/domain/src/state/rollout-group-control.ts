import type { RolloutControl } from './rollout-control.ts';
import type { RolloutGroupStatus } from './rollout-group-status.ts';

/** The controls that an operator can send to a group: the signals of spec "RolloutGroupWorkflow", and start and stage. */
export const ROLLOUT_GROUP_CONTROLS = ['start', 'pause', 'resume', 'cancel', 'rollback', 'skip', 'stage'] as const;
export type RolloutGroupControlKind = (typeof ROLLOUT_GROUP_CONTROLS)[number];

/** One stored control, oldest first in a snapshot. Times are epoch milliseconds. */
export interface RolloutGroupControl extends Pick<RolloutControl, 'id' | 'actor' | 'reason' | 'createdAt'> {
  readonly kind: RolloutGroupControlKind;
  /** `skip` names a component; null for the others. */
  readonly componentIndex: number | null;
}

/** The statuses in which each control is allowed. Further conditions are in `group-control-verdict.ts`. */
export const GROUP_CONTROL_LEGAL_IN: Readonly<Record<RolloutGroupControlKind, readonly RolloutGroupStatus[]>> = {
  start: ['pending'],
  pause: ['running'],
  resume: ['running', 'paused'],
  cancel: ['pending', 'running', 'paused'],
  rollback: ['running', 'paused', 'completed', 'failed', 'canceled', 'partial'],
  skip: ['running', 'paused'],
  stage: ['pending'],
};

/** The net effect of a group's controls. Each field is the control in force, or null. */
export interface EffectiveGroupControls {
  readonly stage: RolloutGroupControl | null;
  readonly start: RolloutGroupControl | null;
  /** A pause that no later resume has lifted. */
  readonly pause: RolloutGroupControl | null;
  readonly resume: RolloutGroupControl | null;
  /** Sticky: only a later rollback replaces it. */
  readonly cancel: RolloutGroupControl | null;
  readonly rollback: RolloutGroupControl | null;
  /** By component index. */
  readonly skips: ReadonlyMap<number, RolloutGroupControl>;
}

const NONE: EffectiveGroupControls = {
  stage: null,
  start: null,
  pause: null,
  resume: null,
  cancel: null,
  rollback: null,
  skips: new Map(),
};

type Step = (before: EffectiveGroupControls, control: RolloutGroupControl) => EffectiveGroupControls;

const STEPS: Readonly<Record<RolloutGroupControlKind, Step>> = {
  stage: (before, stage) => ({ ...before, stage }),
  start: (before, start) => ({ ...before, start }),
  // Only a rollback can follow a cancel.
  pause: (before, pause) => (before.cancel ? before : { ...before, pause }),
  resume: (before, resume) => (before.cancel ? before : { ...before, resume, pause: null }),
  cancel: (before, cancel) => ({ ...before, cancel, pause: null, rollback: null }),
  // The last one wins and clears what contradicts it.
  rollback: (before, rollback) => ({ ...before, rollback, cancel: null, pause: null }),
  skip: (before, skip) =>
    before.cancel || skip.componentIndex === null
      ? before
      : { ...before, skips: new Map([...before.skips, [skip.componentIndex, skip]]) },
};

/** Folds the controls, oldest first, into what is in force now. */
export function effectiveGroupControls(controls: readonly RolloutGroupControl[]): EffectiveGroupControls {
  return controls.reduce((before, control) => STEPS[control.kind](before, control), NONE);
}
