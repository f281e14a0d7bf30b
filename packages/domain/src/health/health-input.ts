import type { Reason } from '../reasons/reasons.ts';
import type { Signing } from '../signing/signing.ts';
import type { ApplicationHealth, NodeState, SyncStatus } from '../state/node-state.ts';
import type { MigrationType } from '../state/rollout-strategy-name.ts';
import type { ChainFacts } from './chain-height.ts';

/** One raw heartbeat of a component, as the control plane evaluated it. Times are epoch milliseconds. */
export interface HealthReading {
  /** Server receive time: the agent's clock is shown, never trusted. */
  readonly receivedAt: number;
  readonly sessionId: string;
  /** The runtime calls the service active. */
  readonly active: boolean;
  readonly mainPid: number | null;
  readonly mainPidStartedAt: number | null;
  /** The runtime's own count of restarts; null when it has none. */
  readonly restarts: number | null;
  /** SHA-256 of the running executable or the image's digest; null when nothing runs. */
  readonly runningSha256: string | null;
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
  readonly height: number | null;
  /** The height of its node, if that counts in another unit. */
  readonly nodeHeight?: number | null;
  /** Its node calls itself synced, but is far behind its chain. */
  readonly lagging?: boolean;
  /** How many blocks its node was behind when the heartbeat arrived; null or omitted if unknown. */
  readonly lag?: number | null;
  /** By how much its node's newest block is older than usual; omitted if that is little or unknown. */
  readonly headDelayMs?: number;
  /** Whether `ready_expression` holds; null when the chain has none or its metrics are missing. */
  readonly ready: boolean | null;
  /** Why the health or the height is unknown: a timeout, a status, a size, a missing series. */
  readonly probeError?: string | null;
  /** The last height that the component's reference endpoint reported; null or omitted if it has none. */
  readonly referenceHeight?: number | null;
  /** Why the last request to the reference endpoint failed. */
  readonly referenceError?: string | null;
  /** The runtime is still running the service's start job, such as a migration before the main process. */
  readonly activating?: boolean;
  /** The node's process has exited by itself, though a wrapper may live on. */
  readonly crashed?: boolean;
  /** Somebody has stopped it. */
  readonly stopped?: boolean;
  /** The result of the runtime's own health check; null or omitted if it has none. */
  readonly runtimeHealth?: 'starting' | 'healthy' | 'unhealthy' | null;
  /** The start period of that check, in milliseconds. */
  readonly startPeriodMs?: number;
  /** Further instances of the component that are running. */
  readonly otherInstances?: readonly string[];
  /** The health rules that are false, with the values that they read. */
  readonly unmetRules?: readonly string[];
  /** Other components of the node that are not running. */
  readonly othersDown?: readonly string[];
  /** Other components whose own probe shows them healthy. */
  readonly othersWell?: readonly string[];
  /** Other components that run, and whose own probe fails or shows them unhealthy. */
  readonly othersUnwell?: readonly string[];
  /** The component has no probe, so its health and height are those of its node. */
  readonly unprobed?: boolean;
  /** It is judged by the probes of its node's other components, and none of those runs. */
  readonly isProbedPartDown?: boolean;
  /** The chain that it says it is on. */
  readonly network?: string | null;
  /** That of its node, whichever component signs. */
  readonly signing?: Signing | null;
  /** While its chain stands still: whether its own vote is among those for the next block. */
  readonly ownVote?: boolean | null;
}

/** A node's health before its upgrade. Null fields were not in the readings. */
export interface Baseline {
  readonly healthy: boolean | null;
  readonly synced: boolean | null;
  readonly ready: boolean | null;
  /** The runtime's own health check passed. */
  readonly runtimeHealthy: boolean | null;
  /** The height is expected to grow after the upgrade. */
  readonly heightGrowing: boolean;
  /** Average time between the heights that were seen, in milliseconds. */
  readonly blockIntervalMs: number | null;
  /** Other components of the node that were not running. */
  readonly othersDown: readonly string[];
  /** Other components that were healthy. Baselines that earlier releases stored lack this field and those below. */
  readonly othersWell?: readonly string[];
  readonly height?: number | null;
  readonly network?: string | null;
  readonly signing?: SigningBaseline | null;
  /** Only if it was not synced: it applied blocks at least as fast as its chain made them. */
  readonly keptPace?: boolean;
}

/** Who a node was before its upgrade, and whether it signed. */
export interface SigningBaseline extends Pick<Signing, 'unit' | 'lastTurn' | 'keys' | 'signedAs' | 'standing'> {
  readonly isValidator: boolean;
  readonly mustSign: boolean;
  /** It must sign, and did not miss most of its turns. */
  readonly wasSteady: boolean;
  /** From 0 to 1. Baselines that earlier releases stored lack it. */
  readonly missedShare?: number;
  /** It was taken after the swap, so what the swap has cost is unknown. */
  readonly isLate?: boolean;
}

/** A running validator of the chain that the rollout has not changed. */
export interface Bystander {
  readonly name: string;
  readonly signing: Signing;
  /** When it last counted as signing, in epoch milliseconds. */
  readonly signedAt: number;
  readonly height: number | null;
  /** How long it had been at that height at its last heartbeat. */
  readonly stillMs: number;
  /** When it was last down or catching up, if that was recently and it does not sign. */
  readonly awayAt?: number | null;
}

/** One thing that a reading must show. */
export interface HealthCriterion {
  readonly fails: (reading: HealthReading, input: HealthInput) => boolean;
  readonly reasonOf: (reading: HealthReading, input: HealthInput) => Reason;
  /** Once it has failed for this long, the node fails without the rest of its health wait. */
  readonly decisiveMs?: number;
}

/** What the chain's other nodes report now. */
export interface PeerHeights {
  readonly bestHeight: number;
  /** Where the nodes at that height were, by each of the times ago in `LOOK_BACK_MS`; null if that is not known. */
  readonly earlierHeights?: Readonly<Record<number, number | null>>;
  /** The best height among those that this rollout has not changed; null when there are none. */
  readonly untouchedHeight: number | null;
  /** When one of these last grew. */
  readonly untouchedGrewAt: number | null;
}

/** What an upgrade may do to the node's data at its first start, which decides what a timer may do to the node. */
export type UpgradeKind = MigrationType | 'fork';

/** How strict a validation is; a chain's files may give other numbers. Durations in milliseconds. */
export interface HealthPolicy {
  /** `health_wait_duration`: no node passes before it has elapsed. */
  readonly waitMs: number;
  /** Extra time after the wait for missing or inconclusive evidence, before the node fails. */
  readonly graceMs: number;
  /** The same process must stay up for at least this long. */
  readonly minStableMs: number;
  /** More new restarts than this are a crash loop. */
  readonly maxRestarts: number;
  /** No main process for this long is a crash. */
  readonly noMainProcessMs: number;
  /** This many consecutive readings must fail a criterion. */
  readonly consecutive: number;
  /** They must also span this long: agents report more often after a change, which must not fail a node sooner. */
  readonly failingMs: number;
  /** A last reading older than this is stale. */
  readonly maxReadingAgeMs: number;
  /** The chain has a `healthy_expression`, so an unknown value does not pass. */
  readonly checksApplication: boolean;
  /** The chain has a `synced_expression`. */
  readonly checksSync: boolean;
  /** The chain has a `ready_expression`. */
  readonly checksReady: boolean;
  /** The chain has a `height_metric`. */
  readonly checksHeight: boolean;
  /** A node whose `healthy_expression` was true before and is false now passes as degraded. */
  readonly toleratesDegraded: boolean;
  readonly kind: UpgradeKind;
  /**
   * Set if an undo would leave an old version on data that it cannot use, for lack of a checkpoint. `sibling`: that is
   * so for another component, which would be undone together with this one.
   */
  readonly oneWayData?: 'own' | 'sibling';
  /** How long a node may take until its first answer; null: the default for its kind of upgrade. */
  readonly startupTimeoutMs: number | null;
  /** How long a node may take to catch up, and a validator to sign again. */
  readonly catchUpMs: number;
  /** The manifest announces that the node syncs from scratch. */
  readonly resyncs: boolean;
  /** A rollback may restore older data, and cannot undo a jailing. */
  readonly isRollback: boolean;
  /** The operator calls the node a validator, so a check that cannot see its signatures says so. */
  readonly expectsSigning: boolean;
  /** Validators reach the chain through the node. */
  readonly isSentry?: boolean;
}

export const DEFAULT_HEALTH_POLICY: HealthPolicy = {
  waitMs: 60_000,
  graceMs: 30_000,
  minStableMs: 10_000,
  maxRestarts: 3,
  noMainProcessMs: 10_000,
  consecutive: 2,
  failingMs: 5_000,
  maxReadingAgeMs: 30_000,
  checksApplication: false,
  checksSync: false,
  checksReady: false,
  checksHeight: false,
  toleratesDegraded: false,
  kind: 'none',
  startupTimeoutMs: null,
  catchUpMs: 3_600_000,
  resyncs: false,
  isRollback: false,
  expectsSigning: false,
};

export interface HealthInput {
  /** Epoch milliseconds. */
  readonly now: number;
  /** When the command's result was written: only what came after counts. */
  readonly commandEndedAt: number;
  /** The agent's current session; null when it has none, and then no reading counts. */
  readonly sessionId: string | null;
  /** When that session began, if that was during the attempt. */
  readonly reconnectedAt?: number | null;
  /** Why its agent cannot tell what runs. Its heartbeats are then no readings. */
  readonly unreadable?: string | null;
  /** SHA-256 or digest that must be running; null when only configs changed and none is known. */
  readonly expectedSha256: string | null;
  readonly nodeState: NodeState;
  /** The runtime's restart count when the command ended, so that restarts before the first reading count too. */
  readonly restartsAtStart?: number | null;
  /** Raw heartbeats of the component, in any order. */
  readonly readings: readonly HealthReading[];
  /** Omitted when nothing is known about the node before its upgrade. */
  readonly baseline?: Baseline;
  /** Null or omitted when no other node reports a height. */
  readonly peers?: PeerHeights | null;
  readonly bystanders?: readonly Bystander[];
  /** Why a sentry is not known to serve its validators again, although none is seen to have stopped signing. */
  readonly validatorDoubt?: Reason;
  /** The last moment since the upgrade at which none of its chain's sentries was seen to follow the chain, if there was one. */
  readonly sentriesAwayAt?: number | null;
  /** How long the upgrade had the node down. */
  readonly downtimeMs?: number | null;
  /** Missing heartbeats stall no check before this time, because the control plane was unreachable. */
  readonly silenceCountsFrom?: number;
  readonly chain: ChainFacts;
  readonly policy: HealthPolicy;
}
