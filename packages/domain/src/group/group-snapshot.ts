import type { Reason } from '../reasons/reasons.ts';
import type { NodePresence } from '../state/node-state.ts';
import type { RolloutGroupControl } from '../state/rollout-group-control.ts';
import type { FailurePolicy, RolloutGroupStatus } from '../state/rollout-group-status.ts';
import type { RolloutDirection, RolloutStatus } from '../state/rollout-status.ts';

/** Everything `decideGroup` may know. Times are epoch milliseconds, durations milliseconds. */
export interface GroupSnapshot {
  readonly group: GroupFacts;
  /** In upgrade order. */
  readonly components: readonly GroupComponentFacts[];
  /** All controls of the group, oldest first. */
  readonly controls: readonly RolloutGroupControl[];
  /** Missing heartbeats before this time are due to a control plane outage. Omitted when no outage is known. */
  readonly silenceCountsFrom?: number;
  /** The risk to the data that a person must accept before a rollback. Loaded only when the policy calls for one. */
  readonly rollbackRisk?: string;
}

export interface GroupFacts {
  readonly id: string;
  readonly status: RolloutGroupStatus;
  readonly statusReason: Reason | null;
  readonly statusChangedAt: number;
  readonly direction: RolloutDirection;
  /** When the group's latest rollback started; null if there was none. */
  readonly rollbackBeganAt: number | null;
  readonly failurePolicy: FailurePolicy;
  /** How long the gate after a component waits for its nodes before the component counts as failed. */
  readonly gateTimeoutMs: number;
  /** Every component is staged before the first one runs. */
  readonly stage?: boolean;
  /** All components of a host change together. The first one's rollout then stands for all of them. */
  readonly hostByHost?: boolean;
  /** When every component must be upgraded; null or omitted if there is no such time. */
  readonly deadline?: number | null;
}

export interface GroupComponentFacts {
  readonly index: number;
  readonly binaryName: string;
  /** Null until the component starts, even if a rollout is already staging it. */
  readonly rollout: ComponentRolloutFacts | null;
  /** The nodes that its rollout upgraded, which the gate checks. Empty when they are not needed. */
  readonly gateNodes: readonly GateNodeFacts[];
}

export interface ComponentRolloutFacts {
  readonly id: string;
  readonly status: RolloutStatus;
  /** The message of its status reason. */
  readonly why: string;
  readonly statusChangedAt: number;
  readonly direction: RolloutDirection;
  readonly succeededNodes: number;
  /** It started on a node and then failed the health check there. */
  readonly failedHealthCheck?: boolean;
  /** The names of failed hosts that may not be on their previous versions. A leader also names its followers'. */
  readonly unsettledHosts?: readonly string[];
  /** What its result says of single nodes, such as failed, skipped or stopped ones; omitted if nothing. */
  readonly exceptions?: string;
  /** Its rollback missed nodes only because they were unreachable or skipped. No node's rollback failed. */
  readonly leftOnlySilentNodes?: boolean;
  /** When a pause was requested that the status does not show yet; null if there is none. */
  readonly pauseRequestedAt: number | null;
  /** It is paused and a resume has been requested since. */
  readonly resumeRequested: boolean;
  /** A cancel was requested and the rollout has not finished yet. */
  readonly cancelRequested: boolean;
  /** A rollback was requested and has not started. */
  readonly rollbackRequested: boolean;
  /** A newer rollout that has changed its nodes; null when none has. */
  readonly newerRolloutId: string | null;
}

export interface GateNodeFacts extends NodePresence {
  /** The last heartbeat shows the component running what the rollout installed. */
  readonly runsTarget: boolean;
  /** An operator had stopped it before, so nobody expects it to run. */
  readonly leftStopped: boolean;
}

/** Whether a group in this status is over, unless a rollback opens it again. */
export function isEndedGroup(status: RolloutGroupStatus): boolean {
  return status !== 'pending' && status !== 'running' && status !== 'paused';
}
