import type { FailureClass, FailureClassLimits } from '../../attempt/failure-class.ts';
import type { ForkPosition } from '../../fork/fork-position.ts';
import type { ActivationMode, StageState } from '../../fork/staging.ts';
import type { ChainFacts } from '../../health/chain-height.ts';
import type { NodeDuty } from '../../node/node-duty.ts';
import type { NodeHold } from '../../node/node-hold.ts';
import type { BudgetFacts } from '../../policy/disruption-budget-facts.ts';
import type { PolicyScope, ScopedNode } from '../../policy/policy-scope.ts';
import type { QuorumFacts } from '../../policy/quorum-facts.ts';
import type { RuleOverride } from '../../policy/rule-override.ts';
import type { Reason } from '../../reasons/reasons.ts';
import type { TrustFacts } from '../../release/trust-rules.ts';
import type { NodePresence } from '../../state/node-state.ts';
import type { NodeUpgradeStatus } from '../../state/node-upgrade-status.ts';
import type { RolloutControl } from '../../state/rollout-control.ts';
import type { FailurePolicy } from '../../state/rollout-group-status.ts';
import type { RolloutDirection, RolloutStatus } from '../../state/rollout-status.ts';
import type { MigrationType, RolloutStrategyName } from '../../state/rollout-strategy-name.ts';
import type { UpgradePhase } from '../../state/upgrade-phase.ts';
import type { WeeklyWindow } from '../../time/weekly-window.ts';

/** What happens to nodes that join or reconnect while a rollout runs. */
export const LATE_NODE_POLICIES = ['ignore', 'include'] as const;

export type LateNodePolicy = (typeof LATE_NODE_POLICIES)[number];

/** A node whose health check can neither pass nor fail it, and waits for a person. */
export interface StalledCheck {
  readonly nodeId: string;
  /** What the check is waiting for, as a message. */
  readonly why: string;
}

/** A node that was synced before its upgrade, passed its health check and is still syncing. */
export interface CatchingUp {
  readonly nodeId: string;
  readonly batchIndex: number;
  /** Epoch milliseconds at which the rollout stops waiting and pauses. */
  readonly deadline: number;
}

/** Everything `decideNext` may know. Times are epoch milliseconds, durations milliseconds. */
export interface RolloutSnapshot {
  readonly rollout: RolloutFacts;
  /** If the rollout `decidesByBatch`, most rows of its other batches may be missing. */
  readonly nodes: readonly RolloutNodeFacts[];
  /** How many succeeded rows are missing from `nodes`; none if omitted. */
  readonly succeededNotLoaded?: number;
  /** All controls of the rollout, oldest first. */
  readonly controls: readonly RolloutControl[];
  readonly chain: ChainFacts;
  /** By node id; a node that is missing here is unknown to the fleet and counts as offline. */
  readonly fleet: ReadonlyMap<string, FleetNodeFacts>;
  /** The rule overrides for this rollout, including expired ones. */
  readonly overrides: readonly RuleOverride[];
  /** The release and its chain's trust rules; null or omitted when the chain has none. */
  readonly trust?: TrustFacts | null;
  /** The same for the releases that change on each host together with this one. */
  readonly followerTrust?: readonly TrustFacts[];
  /** Every maintenance window in force. Each has a scope of nodes. */
  readonly windows: readonly NamedRule<MaintenanceWindowSpec>[];
  /** Every defined freeze, including past and future ones. */
  readonly freezes: readonly NamedRule<FreezeSpec>[];
  /** The disruption budgets that cover any node of the chain. */
  readonly budgets: readonly BudgetFacts[];
  /** Null when the chain has no quorum rule. */
  readonly quorum: QuorumFacts | null;
  /** Health checks that wait for an operator, oldest first; omitted if there are none. */
  readonly stalledChecks?: readonly StalledCheck[];
  /** What a canceled fork can still do to nodes, or has done since the cancel. */
  readonly leftover?: Reason | null;
  /** Upgraded nodes that the next batch waits for; omitted if there are none. */
  readonly catchingUp?: readonly CatchingUp[];
  /** Upgraded nodes that went wrong after their health check; omitted if there are none. */
  readonly troubled?: readonly TroubledNode[];
  /** By each node that has traffic: a node of its type that is not back from a drain. `since` is in epoch milliseconds. */
  readonly awaitedInRotation?: ReadonlyMap<
    string,
    { readonly nodeId: string; readonly why: string; readonly since: number }
  >;
  /** The nodes that later components of its group are staging; omitted if there are none. */
  readonly laterStaging?: readonly StagingNodeFacts[];
  /** Missing heartbeats before this time are due to a control plane outage. Omitted when no outage is known. */
  readonly silenceCountsFrom?: number;
}

/** A node that has not started in a rollout that stages it. */
export interface StagingNodeFacts {
  readonly stageState: StageState | null;
  readonly online: boolean;
}

/** A policy as its gate reads it. */
export interface NamedRule<Spec> {
  readonly name: string;
  readonly spec: Spec;
}

/** Nodes of the scope start only while the window is open. */
export interface MaintenanceWindowSpec extends WeeklyWindow {
  readonly scope: PolicyScope;
}

/** No node in the scope starts between `from` and `to` (exclusive), both RFC 3339. */
export interface FreezeSpec {
  readonly scope: PolicyScope;
  readonly from: string;
  readonly to: string;
  /** The explanation that blocked rollouts show. */
  readonly reason: string;
}

export interface RolloutFacts {
  readonly id: string;
  readonly status: RolloutStatus;
  /** Code of the reason of the status (`ReasonCode`), null when none was recorded. */
  readonly statusReason: string | null;
  readonly statusChangedAt: number;
  readonly direction: RolloutDirection;
  readonly strategy: RolloutStrategyName;
  readonly batchSize: number;
  readonly canarySize: number;
  /** Share of attempted nodes that may fail, 0..1. */
  readonly failureThreshold: number;
  readonly maxFailures: number | null;
  readonly minAttempted: number;
  readonly maxInFlight: number | null;
  /** How many failures of each class are tolerated; null or omitted when failure classes are not used. */
  readonly failureClasses?: FailureClassLimits | null;
  readonly healthWaitMs: number;
  readonly forceContinue: boolean;
  readonly migrationType: MigrationType;
  /** The creator, when someone else must approve the canaries; null or omitted when anyone may. */
  readonly approvalBarredFor?: string | null;
  /** What to do with a node that is offline when it should start: skip it (default) or wait for it. */
  readonly offlinePolicy: 'skip' | 'wait';
  /** What happens to nodes that join or reconnect during the rollout. They are ignored by default. */
  readonly lateNodes?: LateNodePolicy | undefined;
  /** No node starts before its chain reaches this height; null or omitted for no such limit. */
  readonly startAtHeight?: number | null;
  /** The name of the upgrade plan that activates it; null or omitted if there is none. */
  readonly forkPlan?: string | null;
  /** No node starts before this time; null or omitted for no such limit. */
  readonly startAt?: number | null;
  /** The rollout's own windows, one of which must be open; null or omitted if it has none. */
  readonly windows?: readonly WeeklyWindow[] | null;
  /** What triggers the swap at the height: the rollout's command (default), or each agent on its own. */
  readonly activation?: ActivationMode;
  /** All nodes first do the steps that need no stop. By default each node does them when it starts. */
  readonly stage?: boolean;
  /** Another rollout has its chain for now. */
  readonly yielded?: boolean;
  /** That rollout takes the nodes of another client through the same fork. */
  readonly besideOwner?: boolean;
  /** False until `ResolveRolloutTargets` has written the nodes' batches. */
  readonly targetsResolved: boolean;
  /** The failure policy of the rollout's group; null or omitted if it is not in a group. */
  readonly groupFailurePolicy?: FailurePolicy | null;
  /** In a group that goes host by host, the rollout that schedules the hosts, which may be this one. */
  readonly leaderId?: string | null;
}

export interface RolloutNodeFacts {
  readonly nodeId: string;
  readonly batchIndex: number;
  readonly status: NodeUpgradeStatus;
  /** The status reason code, which distinguishes `already_at_target` from other skips. Omitted if unknown. */
  readonly statusReason?: string | null;
  /** The class of its failure; null or omitted if unknown. */
  readonly failureClass?: FailureClass | null;
  /** Why its latest attempt failed. */
  readonly error?: string | null;
  readonly phase: UpgradePhase | null;
  /** Attempts started so far. */
  readonly attemptCount: number;
  /** The number of the requested attempt. It exceeds `attemptCount` while a child workflow should be started. */
  readonly requestedAttempt: number;
  /** The direction of its latest or requested attempt. */
  readonly attemptDirection: RolloutDirection;
  /** When this attempt was last offered to the workflow without being taken; null if it never was. */
  readonly offeredAt: number | null;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** The staging state that its agent last reported; null or omitted if it was never asked to stage. */
  readonly stageState?: StageState | null;
  /** How long the last successful upgrade attempt took; orders a rollback, fastest first. */
  readonly durationMs: number | null;
}

export interface FleetNodeFacts extends ScopedNode, NodePresence {
  readonly name: string;
  /** Its last heartbeat reported a fault; `state` follows only when the next one does too. */
  readonly reportsFault?: boolean;
  /** It does not answer its probes. Its `state` is then `syncing`. */
  readonly isUnanswered?: boolean;
  /** Another rollout's attempt is in flight on the node. */
  readonly busyWithRolloutId: string | null;
  /** An operator's hold, expired or not; null or omitted if there never was one or it was released. */
  readonly hold?: NodeHold | null;
  /** Its duties according to its latest heartbeat; omitted when the chain defines none. */
  readonly duties?: readonly NodeDuty[];
  /** The version that an earlier rollout for the same fork has armed the node with; omitted if none has. */
  readonly armedWith?: string;
  /** Omitted when the rollout has no height and no fork is near. */
  readonly fork?: ForkPosition;
  /** The fork that the rollout's release belongs to, while the node has not come to it. Otherwise omitted. */
  readonly awaitedFork?: {
    readonly plan: string | null;
    readonly height: number | null;
    /** The rollout's own height or plan makes it wait for this fork. */
    readonly scheduled: boolean;
  };
}

/** A node that the watch after its health check has found in trouble. */
export interface TroubledNode {
  readonly nodeId: string;
  readonly why: string;
  /** When the trouble was blamed on the upgrade, in epoch milliseconds; null while it is too early to tell. */
  readonly regressedAt: number | null;
}

/** Whether another rollout of its group decides for this one. */
export function followsLeader({ id, leaderId }: RolloutFacts): boolean {
  return (leaderId ?? id) !== id;
}
