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
  const sinceMs = now - (row.stageChangedAt ?? 0);
  if (goal === 'unstaged' && row.stageState !== 'not_ready') return row.stageState === 'unstaged' ? null : goal;
  if (row.stageState === 'armed' && goal !== 'armed') return goal;
  const isDue =
    (row.stageState === 'not_ready' && sinceMs >= STAGE_AGAIN_MS) ||
    (row.stageState === 'armed' && sinceMs >= REARM_MS);
  return isDue && (row.online || goal === 'unstaged') ? goal : null;
}

export type Arming = Partial<Pick<StagedRow, 'stageState' | 'stageGoal' | 'stageErrorPermanent'>>;

/**
 * Whether a node at the target version may have got there by its armed swap, since its heartbeat can report the new
 * version before the result arrives. Its attempt then starts and collects that result. An agent is armed before it
 * answers, and after a power loss it may swap before it does.
 */
export function maySwapByItself({ stageState, stageGoal, stageErrorPermanent }: Arming): boolean {
  return stageState === 'armed' || stageState === 'activated' || (stageGoal === 'armed' && !stageErrorPermanent);
}

/** Whether the node's first staging response is still pending. */
export function awaitsStage(row: { readonly stageState?: StageState | null }): boolean {
  return (row.stageState ?? null) === null || row.stageState === 'staging';
}

/**
 * What to send before a command that restarts the node for its halt height. Downloading and disarming restart nothing,
 * so they do not wait for the node's turn. An offline agent gets no restart, because it would run whenever it returns.
 * @returns `restart` once the node only waits for its turn; null if there is nothing to send
 */
export function beforeRestart(
  goal: Exclude<StageGoal, 'staged'>,
  {
    stageGoal,
    stageState,
    hasOpenCommand,
    online,
  }: Pick<StagedRow, 'stageGoal' | 'stageState' | 'hasOpenCommand' | 'online'>,
): 'staged' | 'restart' | null {
  const mayBeArmed = stageGoal === 'armed' || (stageState === 'armed' && !hasOpenCommand);
  if (goal === 'armed' ? stageGoal === null : mayBeArmed) return 'staged';
  return online && !hasOpenCommand ? 'restart' : null;
}
