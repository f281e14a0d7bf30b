import type { RolloutControl, RolloutControlKind } from './rollout-control.ts';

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
  force: (before, force) => ({ ...before, force }),
  approve_canary: (before, approval) => ({ ...before, approval }),
  retry: unchanged,
  skip: unchanged,
};

/** Folds the controls, oldest first, into what is in force now. */
export function effectiveControls(controls: readonly RolloutControl[]): EffectiveControls {
  return controls.reduce((before, control) => STEPS[control.kind](before, control), NONE);
}
