import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import type { NodeToRun } from '@hoodcloud/domain/rollout/snapshot/rollout-decision';
import type { RolloutGroupStatus } from '@hoodcloud/domain/state/rollout-group-status';
import type { RolloutDirection, RolloutStatus } from '@hoodcloud/domain/state/rollout-status';

/** Signals that an operator may send. `wake` is separate and only triggers a re-evaluation. */
export type ControlSignal = 'pause' | 'resume' | 'cancel' | 'force' | 'approve_canary';

/** A control signal sent directly to the workflow. The next evaluation stores it under this id. */
export interface SignalledControl {
  readonly id: string;
  readonly kind: ControlSignal;
}

/** A node to start, with its attempt number and the attempt id for the search attribute. */
export interface NodeOffer extends NodeToRun {
  readonly attemptId: string;
}

/** What `UpdateRolloutProgress` tells the workflow to do. Times are epoch milliseconds of the database's clock. */
export type RolloutAnswer =
  | { readonly kind: 'resolve_targets' }
  | { readonly kind: 'run'; readonly nodes: readonly NodeOffer[] }
  | {
      readonly kind: 'wait';
      readonly forMs: number | null;
      /** The delay after a wake-up, so that many finishing nodes cause only one evaluation. It ends with `forMs`. */
      readonly afterWakeMs?: number;
      /** Only in histories of 0.2.0 and before: a delay after every wait, however that ended. */
      readonly gatherMs?: number;
    }
  | { readonly kind: 'roll_back'; readonly reason: Reason }
  | { readonly kind: 'finish'; readonly status: RolloutStatus; readonly reason: Reason };

export interface RolloutRef {
  readonly rolloutId: string;
}

/** Activities of `RolloutWorkflow` (spec "Processing flow"); all are idempotent by the rollout's rows. */
export interface RolloutActivities {
  ResolveRolloutTargets(input: RolloutRef): Promise<void>;
  UpdateRolloutProgress(
    input: RolloutRef & { readonly controlsByHand: readonly SignalledControl[] },
  ): Promise<RolloutAnswer>;
  BeginRollback(input: RolloutRef & { readonly reason: Reason }): Promise<void>;
  /** @returns false when the rollout has changed since the evaluation, which must then be repeated */
  FinalizeRollout(
    input: RolloutRef & { readonly status: RolloutStatus; readonly reason: Reason },
  ): Promise<{ readonly final: boolean }>;
}

/** Signals of `RolloutGroupWorkflow` that a person may send (spec). */
export type GroupControlSignal = 'pause' | 'resume' | 'cancel' | 'rollback' | 'skip';

/** A control signal sent directly to the group's workflow and not yet stored. */
export interface SignalledGroupControl {
  readonly id: string;
  readonly kind: GroupControlSignal;
}

/** A component's rollout whose row was inserted: its workflow is to be started. */
export interface ComponentStart {
  readonly id: string;
  readonly chain_profile_id: string;
  readonly strategy: string;
  readonly group_id: string;
}

/** What `UpdateGroupProgress` tells the workflow to do; it has already applied the rest to the database. */
export type GroupAnswer =
  | { readonly kind: 'start_component'; readonly rollout: ComponentStart }
  | { readonly kind: 'wait'; readonly forMs: number | null }
  | { readonly kind: 'finish'; readonly status: RolloutGroupStatus };

/** The one activity of `RolloutGroupWorkflow`; idempotent by the group's rows. */
export interface GroupActivities {
  UpdateGroupProgress(input: {
    readonly groupId: string;
    readonly controlsByHand: readonly SignalledGroupControl[];
  }): Promise<GroupAnswer>;
}

/** One attempt on one node; every activity of `UpgradeNodeWorkflow` is idempotent by it. */
export interface AttemptRef {
  readonly rolloutId: string;
  readonly nodeId: string;
  readonly attempt: number;
}

export type PreCheck =
  /** The row does not request this attempt, or the node may not be changed. */
  | { readonly kind: 'nothing_to_do' }
  /** @property wholeHost the attempt changes several components, through `AdvanceHost` */
  | {
      readonly kind: 'go';
      readonly direction: RolloutDirection;
      readonly attemptId: string;
      readonly wholeHost?: boolean;
    };

/** A command row as the workflow needs it; rendered configs stay in Postgres. */
export interface SentCommand {
  readonly commandId: string;
  /** The time until the command's deadline plus a margin, so that the row's deadline always expires first. */
  readonly scheduleToCloseMs: number;
  /** 0 for a confirmation that is not awaited. */
  readonly heartbeatTimeoutMs: number;
  /**
   * Set for a confirmation that runs hooks, whose result decides the attempt. Absent in histories of earlier builds.
   */
  readonly isAwaited?: boolean;
}

/** How the agent's part ended; the details are in the row. */
export type CommandEnd = 'completed' | 'not_completed';

/** A health check as the workflow needs it. */
export interface OpenedHealthCheck {
  readonly kind: 'validate';
  readonly validationId: string;
  readonly scheduleToCloseMs: number;
  /** Absent in histories of earlier builds. */
  readonly heartbeatTimeoutMs?: number;
}

/** What follows the agent's success: a health check, or none. */
export type NextHealthCheck =
  OpenedHealthCheck | { readonly kind: 'skip'; readonly why: 'skip_validation' | 'left_stopped' };

export type ValidationEnd = 'passed' | 'failed' | 'abandoned';

/** What follows a step on a host. `wait` is over when its commands and one of its checks have ended. */
export type HostAnswer =
  | { readonly kind: 'wait'; readonly commands: readonly SentCommand[]; readonly checks: readonly OpenedHealthCheck[] }
  | { readonly kind: 'end'; readonly outcome: 'nothing_to_do' | 'succeeded' | 'failed' };

/** Activities of `UpgradeNodeWorkflow` (spec). */
export interface NodeActivities {
  PreCheckNode(input: AttemptRef): Promise<PreCheck>;
  /** @param input.errors the errors of earlier calls that no retry can fix */
  AdvanceHost(input: AttemptRef & { readonly errors: readonly string[] }): Promise<HostAnswer>;
  UpdateNodeState(input: AttemptRef & { readonly to: 'maintenance' | 'syncing' | 'prior' }): Promise<void>;
  SendUpgradeCommand(
    input: AttemptRef & { readonly operation: 'UPGRADE' | 'COMPENSATE' | 'CONFIRM' },
  ): Promise<SentCommand>;
  WaitForCommandCompletion(input: { readonly commandId: string }): Promise<CommandEnd>;
  UpdateNodeBinaryVersion(input: AttemptRef): Promise<NextHealthCheck>;
  WaitForHealthValidation(input: { readonly validationId: string }): Promise<ValidationEnd>;
  MarkNodeUpgradeSucceeded(input: AttemptRef): Promise<void>;
  /** @param input.error an error in the control plane itself; otherwise the rows record what failed */
  MarkNodeUpgradeFailed(input: AttemptRef & { readonly error?: string }): Promise<void>;
}
