import { type QuorumFacts, staysBelow } from '../policy/quorum-facts.ts';
import { type Reason, reason } from '../reasons/reasons.ts';
import type { NodeUpgradeStatus } from '../state/node-upgrade-status.ts';
import { isEndedRollout, type RolloutDirection, type RolloutStatus } from '../state/rollout-status.ts';

/** What an agent can be asked to prepare before an attempt. `unstaged` discards it. */
export const STAGE_GOALS = ['staged', 'armed', 'unstaged'] as const;
export type StageGoal = (typeof STAGE_GOALS)[number];

/**
 * The staging state that the agent last reported. `staging`: requested, no response yet. `armed`: staged, and it swaps
 * on its own at the height. `activated`: it has swapped, and its result has not been collected. `not_ready`: staging
 * failed and is requested again later. `unstaged`: everything was discarded.
 */
export const STAGE_STATES = ['staging', 'staged', 'armed', 'activated', 'not_ready', 'unstaged'] as const;
export type StageState = (typeof STAGE_STATES)[number];

/**
 * What triggers the swap at the height. `rollout`: the rollout sends the command. `height`: each agent, when its node
 * has exited at the height or passed it. `plan`: each agent, when its node has written its plan file.
 */
export const ACTIVATION_MODES = ['rollout', 'height', 'plan'] as const;
export type ActivationMode = (typeof ACTIVATION_MODES)[number];

/** How long after a transient error a node is staged again, in milliseconds. A disk or a server may have recovered. */
export const STAGE_AGAIN_MS = 60_000;

/** How long an agent stays armed, in milliseconds, so that a forgotten host does not swap weeks later. */
export const ARMED_FOR_MS = 24 * 3_600_000;
/** A reachable node is armed again after this long, so that arming expires only on unreachable hosts. */
export const REARM_MS = 6 * 3_600_000;

export interface StagedRollout {
  readonly status: RolloutStatus;
  readonly direction: RolloutDirection;
  /** Nodes do every step that needs no stop in advance. */
  readonly stage: boolean;
  /** The agents swap on their own at the height. */
  readonly activatesOnHost: boolean;
}

export interface StagedRow {
  readonly status: NodeUpgradeStatus;
  readonly stageGoal: StageGoal | null;
  readonly stageState: StageState | null;
  /** When `stageState` was last reported; null if never. */
  readonly stageChangedAt: number | null;
  /** Its error will recur, so it is staged again only when a person asks. */
  readonly stageErrorPermanent?: boolean;
  /** A command for the node is queued or running. */
  readonly hasOpenCommand: boolean;
  readonly online: boolean;
  /** No hold or time rule prevents arming its agent (`mayArm`). */
  readonly mayArm: boolean;
  /** It `isKeptArmed`, and has not crossed the fork in another way. */
  readonly awaitsFork?: boolean;
}

/** Whether a node was skipped only because it was down at the fork, so that it keeps the release beyond the rollout's end. */
export function isKeptArmed({
  statusReason,
  stageGoal,
}: {
  readonly statusReason: string | null;
  readonly stageGoal: StageGoal | null;
}): boolean {
  if (statusReason === 'retry_by_operator') return stageGoal === 'armed' || stageGoal === 'staged';
  return statusReason === 'stopped_before_fork';
}

/** What a node should have staged now; null when there is nothing to send because its own attempt takes over. */
export function stageGoal(
  rollout: StagedRollout,
  row: Pick<StagedRow, 'status' | 'stageGoal' | 'mayArm' | 'awaitsFork'>,
): StageGoal | null {
  if (row.status !== 'pending' && row.status !== 'skipped') return null;
  if (row.awaitsFork) {
    const status = rollout.status === 'completed' ? 'running' : rollout.status;
    return stageGoal({ ...rollout, status }, { ...row, status: 'pending', awaitsFork: false });
  }
  const isOff = isEndedRollout(rollout.status) || rollout.direction === 'rollback' || row.status === 'skipped';
  if (isOff || !rollout.stage) return row.stageGoal === null ? null : 'unstaged';
  if (rollout.status === 'pending') return 'staged'; // A component of a staged group is armed only at its turn.
  if (rollout.status === 'running') return rollout.activatesOnHost && row.mayArm ? 'armed' : 'staged';
  return row.stageGoal === null ? null : 'staged'; // Paused: nothing new is staged, and no agent swaps on its own.
}

/**
 * The staging command to send to a node's agent now, or null. It is recomputed from the rows every time, so a crash
 * loses nothing. An offline agent is not asked to stage, but is asked to unstage.
 * @param now epoch milliseconds
 */
export function goalToSend(rollout: StagedRollout, row: StagedRow, now: number): StageGoal | null {
  const goal = stageGoal(rollout, row);
  if (goal === null || row.stageState === 'activated') return null; // a node that has swapped has nothing to unstage
  if (row.stageState === 'not_ready' && row.stageErrorPermanent && goal !== 'unstaged') return null;
  if (goal !== row.stageGoal) return row.online || row.stageGoal !== null ? goal : null;
  if (row.hasOpenCommand) return null;
  if (goal === 'unstaged') return row.stageState === 'unstaged' ? null : goal;
  if (row.stageState === 'armed' && goal !== 'armed') return goal;
  const sinceMs = now - (row.stageChangedAt ?? 0);
  const isDue =
    (row.stageState === 'not_ready' && sinceMs >= STAGE_AGAIN_MS) ||
    (row.stageState === 'armed' && sinceMs >= REARM_MS);
  return isDue && row.online ? goal : null;
}

/**
 * Whether a node at the target version may have got there by its armed swap, since its heartbeat can report the new
 * version before the result arrives. Its attempt then starts and collects that result.
 */
export function maySwapByItself(stageState: StageState | null): boolean {
  return stageState === 'armed' || stageState === 'activated';
}

/** Whether the node's first staging response is still pending. */
export function awaitsStage(row: { readonly stageState?: StageState | null }): boolean {
  return (row.stageState ?? null) === null || row.stageState === 'staging';
}

type Row = Pick<StagedRow, 'stageGoal' | 'stageState' | 'hasOpenCommand' | 'online'>;

/** Whether a node is being restarted for its halt height. An offline agent does not hold up the others. */
export function isRestarting(row: Row): boolean {
  return row.hasOpenCommand && row.online && row.stageGoal !== null && restarts(row.stageGoal, row);
}

/**
 * The staging command to send in a rollout that sets halt heights. Arming and unstaging restart a node, so only one node
 * at a time gets them, or the chain would halt early. Downloading and disarming do not wait.
 * @param goal the command that is due
 * @param isBusy whether any node of the chain `isRestarting`
 */
export function pacedGoal(goal: StageGoal, row: Row, isBusy: boolean): StageGoal | null {
  if (goal === 'armed' && row.stageGoal === null) return 'staged';
  if (goal === 'armed' && row.stageGoal === 'staged' && row.hasOpenCommand) return null;
  if (!isBusy || !restarts(goal, row)) return goal;
  return goal === 'unstaged' && row.stageGoal === 'armed' ? 'staged' : null;
}

/** Renewing an armed node does not restart it. */
function restarts(goal: StageGoal, { stageState }: Pick<Row, 'stageState'>): boolean {
  return goal === 'unstaged' || (goal === 'armed' && stageState !== 'armed');
}

/** A halt height must be gone before the node reaches it, whatever that costs. */
const CLEAR_WITHIN_MS = 3_600_000;

export interface RestartFacts {
  /** The node runs with the fork's halt height. */
  readonly haltIsSet: boolean;
  /** Why the quorum guard would not let the node stop now; null if it would. */
  readonly quorumHold: Reason | null;
  /** The node alone has so much voting power that the guard never lets it stop. */
  readonly exceedsQuorum: boolean;
  /** The rollout has yielded its chain to a patch or to its replacement. */
  readonly yielded: boolean;
  /** Milliseconds until the height; null if unknown. */
  readonly leftMs: number | null;
}

/**
 * Why a command that would restart a node for its halt height has to wait; null if it does not. A node that keeps the
 * height of a canceled fork halts for good, so clearing it waits only where waiting can help.
 */
export function restartHold(goal: StageGoal, facts: RestartFacts): Reason | null {
  const { haltIsSet, quorumHold, exceedsQuorum, yielded, leftMs } = facts;
  if (goal === 'armed' && !haltIsSet) return quorumHold ?? (yielded ? reason('chain_yielded') : null);
  const canWait = !exceedsQuorum && leftMs !== null && leftMs > CLEAR_WITHIN_MS;
  return goal === 'unstaged' && haltIsSet && canWait ? quorumHold : null;
}

/** Whether a node's own voting power reaches the limit of what may be down. */
export function exceedsQuorum(power: bigint | null, { total, limit }: Pick<QuorumFacts, 'total' | 'limit'>): boolean {
  return power !== null && power > 0n && total !== null && !staysBelow(power, total, limit);
}

/** What an operator can do about a node that `exceedsQuorum`. */
export function quorumAdvice(chain: string): string {
  return `the quorum guard never lets it restart for the halt height. To accept the restart, run \`hoodctl rollout override ROLLOUT quorum/${chain}\``;
}
