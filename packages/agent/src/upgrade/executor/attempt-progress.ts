import type { UpgradeStepName } from '@hoodcloud/domain/state/upgrade-phase';

/** An attempt's progress as recorded on disk. It is all the state that the executor has after a crash. */
export interface AttemptProgress {
  /** Becomes `undo` after a failure or a COMPENSATE, and never changes back. */
  direction: 'forward' | 'undo';
  /** In the order in which they started. */
  steps: StepEntry[];
  /** What `acquire_artifact` learned. */
  installedChecksum: string | null;
  /** The start of what the new binary printed in its trial run. */
  trialOutput?: string;
  /** `start_node` has run the new release. */
  wasStarted?: boolean;
  /** The error of its first start, if that was repeated. */
  failedStart?: string;
  /** The keys and files that the node changed again at that start. */
  rewrittenConfigs?: string[];
  /** The reason for the undo; null while the attempt goes forward. */
  failure: AttemptFailure | null;
  /** A full or read-only disk made a step of the undo fail. It is tried again once the disk is writable. */
  waitsForDisk?: boolean;
  /** Set if the upgrade went on without the checkpoint that it wanted. */
  whyNoCheckpoint?: string;
  /** The undo of a migration hook has failed, so only the checkpoint can repair the data. */
  halfMigrated?: boolean;
  /** The agent, not Cosmovisor, has switched to the fork's release. */
  switchedForCosmovisor?: boolean;
  /** An operator has decided that the undo starts the old release on the data as it is. */
  keepsData?: boolean;
  /** The undo ends with the new release still installed. Absent until that has been decided. */
  keepsRelease?: boolean;
}

/**
 * `intended` and `undo_intended` are written before the work, and the others after it. Finding one of the first two on
 * disk means that the agent died during the step.
 */
export type StepState =
  'intended' | 'executed' | 'already_done' | 'failed' | 'undo_intended' | 'compensated' | 'compensate_failed';

export interface StepEntry {
  readonly name: UpgradeStepName;
  state: StepState;
  /** Milliseconds since the epoch, the host's clock. */
  startedAtMs: number;
  durationMs: number;
  errorMessage: string | null;
}

export interface AttemptFailure {
  readonly code: string;
  /** Shown to the operator. */
  readonly message: string;
  /** Null if no action failed: the command expired, or a COMPENSATE requested the undo. */
  readonly action: UpgradeStepName | null;
}

/** The progress of an attempt that has not started. */
export function newProgress(): AttemptProgress {
  return { direction: 'forward', steps: [], installedChecksum: null, failure: null };
}

/** Whether every action is done, so that only reporting the result remains. */
export function wentAllTheWay({ steps }: AttemptProgress, actions: readonly Pick<StepEntry, 'name'>[]): boolean {
  const done = steps.filter(({ state }) => state === 'executed' || state === 'already_done').map(({ name }) => name);
  return actions.every(({ name }) => done.includes(name));
}
