import { isInFlight, type NodeUpgradeStatus } from '../state/node-upgrade-status.ts';
import { isEndedRollout, type RolloutStatus } from '../state/rollout-status.ts';
import type { ConsensusRound } from './consensus-round.ts';
import type { Fork } from './fork.ts';
import { type ForkPosition, hasHalted, hasStoodFor } from './fork-position.ts';
import type { StageGoal, StageState } from './staging.ts';

/** How far a node has got through a fork, in order. */
export const FORK_STAGES = ['waiting', 'staged', 'armed', 'halted', 'swapped'] as const;
export type ForkStage = (typeof FORK_STAGES)[number];
/** The stage that each node should reach before the height. */
export type ForkGoal = Extract<ForkStage, 'waiting' | 'staged' | 'armed'>;

/** What can be wrong with one of our own nodes at a fork. Each text follows the node's name. */
export const FORK_PROBLEMS = {
  offline: 'has an offline agent',
  unreadable: 'cannot be checked or swapped, because its runtime, such as systemd or Docker, does not answer',
  staging_failed: 'could not stage the release',
  swap_failed: 'failed its upgrade',
  not_swapped: 'has halted and still has the old binary',
  old_binary: 'runs the old binary again',
  down: 'has the new binary but is not running',
  crashing: 'has the new binary and keeps crashing',
  left_behind: 'is still at the fork although the chain has continued',
  stalled: 'passed the fork and then stopped following the chain',
  no_peers: 'has no peers, so it receives no votes',
  not_voting: 'is running but not voting',
  not_in_rollout: 'is not in this rollout',
  skipped: 'is skipped by this rollout',
  installed_early: 'runs the new binary before the fork height',
  not_started: 'will not be swapped until the rollout is started',
  paused: 'will not be swapped while the rollout is paused',
  rollout_ended: 'will not be swapped, because the rollout has ended',
  held: 'is held or pinned, so it will not be swapped',
  other_release: 'is armed with another release than this one',
  armed_with_error: 'is armed but reports an error',
  not_running: 'is not running, so it will not reach the fork height',
  behind: 'is behind the chain, so it may not reach the fork height in time',
} as const;
export type ForkProblem = keyof typeof FORK_PROBLEMS;

/** A node of the chain that needs the fork's binary, whether or not the rollout covers it. */
export interface ForkNodeFacts {
  readonly id: string;
  readonly name: string;
  /** Its status in the rollout; null if it is not in it. */
  readonly status: NodeUpgradeStatus | null;
  readonly statusReason?: string | null;
  readonly stageState: StageState | null;
  /** What its agent was last asked to prepare. */
  readonly stageGoal?: StageGoal | null;
  readonly stageError?: string | null;
  /** Only a person can end the error. */
  readonly stageErrorPermanent?: boolean;
  /** Epoch milliseconds. */
  readonly stageChangedAt?: number | null;
  /** It has been armed for this fork, by this rollout or one that it replaces. */
  readonly wasArmed?: boolean;
  /** It is in its restart for the halt height, or in the health check after it. */
  readonly isRestarting?: boolean;
  /** The status of the rollout; `running` if omitted. */
  readonly rolloutStatus?: RolloutStatus;
  /** An operator has held it, or pinned it to another version. */
  readonly isHeld?: boolean;
  readonly isSyncing?: boolean;
  readonly isCrashing?: boolean;
  /** Its runtime does not answer, so it only seems to be down. */
  readonly isUnreadable?: boolean;
  /** It is down, and another node signs in its place. */
  readonly isStandby?: boolean;
  /** It is a validator in the active set that misses its blocks, or has lost its key. */
  readonly isNotSigning?: boolean;
  /** Another rollout is upgrading it now, such as a patch of the running version. */
  readonly isBusy?: boolean;
  /** The version that another rollout for the same fork has armed it with. */
  readonly armedWith?: string | null;
  /** Null if it reports none. */
  readonly votingPower?: bigint | null;
  /** Its checksum or version is that of the fork's release, however it got there. */
  readonly runsTarget?: boolean;
  /** It was swapped, and somebody has put back the binary that it had before. */
  readonly isBackOnOld?: boolean;
  /** Another release is installed than when the rollout took it. */
  readonly hasNewFiles?: boolean;
  readonly online: boolean;
  readonly position: ForkPosition;
  /** What its last heartbeat showed; null if that was not read. */
  readonly reading: ForkReading | null;
}

export interface ForkReading {
  /** A node that runs a migration does not answer its probes. */
  readonly answers: boolean;
  readonly peers: number | null;
  readonly votes: ConsensusRound | null;
  /** The chain's height according to a server that is not ours. */
  readonly referenceHeight: number | null;
}

export interface ForkMoment {
  readonly fork: Fork;
  /** The height that our nodes, or their references, agree on. */
  readonly chainHeight: number | null;
  /** The chain is producing blocks beyond the fork. */
  readonly hasContinued: boolean;
  /** Epoch milliseconds. */
  readonly now: number;
}

/** Long enough for a swap and the heartbeats around it. */
export const STUCK_AFTER_MS = 60_000;
/** A node whose height stands still is not yet behind by this many blocks. */
const TOLERATED_LAG = 5;

/** Whether a height proves that a block was agreed after the fork. A new binary may replay one more without any vote. */
export function isBeyondFork(height: number | null, fork: Pick<Fork, 'height'>): boolean {
  return height !== null && height > fork.height + 1;
}

/** Whether the rollout leaves the node alone. */
function isLeftOut(status: ForkNodeFacts['status']): status is 'skipped' | null {
  return status === null || status === 'skipped';
}

/** Whether the rollout has gone on without the node, and left it armed. */
export function isLeftArmed({ statusReason, stageState, stageGoal }: ForkNodeFacts): boolean {
  return statusReason === 'stopped_before_fork' && stageState === 'armed' && stageGoal === 'armed';
}

/** Whether the node is a standby that has all it needs, so that nobody waits for it. */
export function standsBy({ isStandby = false }: ForkNodeFacts, stage: ForkStage): boolean {
  return isStandby && (stage === 'armed' || stage === 'swapped');
}

/** Whether the new binary is known to run. An old binary that has halted still shows the votes for its last block. */
export function runsNewBinary(
  node: Pick<ForkNodeFacts, 'status' | 'position' | 'runsTarget' | 'isBackOnOld'>,
): boolean {
  const { status, position, runsTarget = false } = node;
  if (node.isBackOnOld) return false;
  if (isLeftOut(status)) return runsTarget;
  return status === 'validating' || status === 'succeeded' || position.binaryChanged === true;
}

export function forkStageOf(node: ForkNodeFacts, moment: ForkMoment): ForkStage {
  const { status, stageState, position } = node;
  const isHalted = hasHalted(position, moment.fork, moment.chainHeight);
  if (isLeftOut(status)) {
    // Only the new binary gets past a plan, whatever it calls itself.
    if (moment.hasContinued && moment.fork.plan !== null && isBeyondFork(position.height, moment.fork))
      return 'swapped';
    if (runsNewBinary(node) && (isHalted || isDue(moment))) return 'swapped';
    if (isHalted) return 'halted';
    return isLeftArmed(node) ? 'armed' : 'waiting';
  }
  // Ahead of the height, a changed binary can also be a patch of the old version.
  const isPatch = status === 'pending' && stageState !== 'activated' && !node.runsTarget && !isHalted && !isDue(moment);
  if (runsNewBinary(node) && !isPatch) return 'swapped';
  if (status === 'failed' && node.isStandby && node.hasNewFiles) return 'swapped';
  if (isInFlight(status) || stageState === 'activated' || isHalted) return 'halted';
  return status === 'pending' && (stageState === 'armed' || stageState === 'staged') ? stageState : 'waiting';
}

/** Whether the chain has come to the last block of the old binary. */
function isDue({ fork, chainHeight }: ForkMoment): boolean {
  return (chainHeight ?? 0) >= fork.height - 1;
}

/** Whether the node has the new binary and has followed the chain beyond the fork. */
export function hasCrossed({ status, position }: ForkNodeFacts, stage: ForkStage, fork: Fork): boolean {
  if (stage !== 'swapped') return false;
  return position.height === null ? status === 'succeeded' : isBeyondFork(position.height, fork);
}

export function forkProblemOf(node: ForkNodeFacts, stage: ForkStage, moment: ForkMoment): ForkProblem | null {
  const { status, position } = node;
  const hasFailed = (status === 'failed' || status === 'rolled_back') && !standsBy(node, stage);
  // An operator may have repaired it outside the rollout.
  if (hasFailed && !(node.runsTarget && hasCrossed(node, stage, moment.fork))) return 'swap_failed';
  if (!node.online) return 'offline';
  if (node.isBackOnOld) return 'old_binary';
  if (standsBy(node, stage)) return stage === 'armed' ? obstacleToSwap(node) : null;
  const isStuck = hasStoodFor(position, STUCK_AFTER_MS, moment.now);
  const obstacle = stage === 'swapped' ? null : obstacleToSwap(node);
  if (obstacle !== null) return obstacle;
  const trouble = troubleOf(node, stage, moment, isStuck);
  return node.isUnreadable && (trouble !== null || isStuck) ? 'unreadable' : trouble;
}

/** What the node's own reports show. */
function troubleOf(node: ForkNodeFacts, stage: ForkStage, moment: ForkMoment, isStuck: boolean): ForkProblem | null {
  const { status, position, reading } = node;
  const problem = stage === 'swapped' ? null : troubleBeforeSwap(node, stage, moment, isStuck);
  if (problem !== null) return problem;
  if (stage === 'swapped' && node.isCrashing) return 'crashing';
  if (stage === 'swapped' && position.down && status !== 'in_progress') return 'down';
  if (moment.hasContinued) {
    if (!isStuck || position.height === null) return null;
    if (!isBeyondFork(position.height, moment.fork)) return 'left_behind';
    return (moment.chainHeight ?? 0) - position.height > TOLERATED_LAG ? 'stalled' : null;
  }
  if (stage !== 'swapped' || !reading?.answers) return null;
  if (reading.votes?.ownVote === false) return 'not_voting';
  return reading.peers === 0 ? 'no_peers' : null;
}

/** Why the rollout will not swap a node that still needs it. */
function obstacleToSwap(node: ForkNodeFacts): ForkProblem | null {
  const { status, stageState, rolloutStatus = 'running' } = node;
  if (isLeftOut(status) && node.runsTarget) return 'installed_early';
  if (isLeftArmed(node)) return node.stageError ? 'armed_with_error' : null;
  if (rolloutStatus === 'canceled') return 'rollout_ended';
  if (isLeftOut(status)) return status === null ? 'not_in_rollout' : 'skipped';
  if (stageState === 'not_ready') return 'staging_failed';
  if (status !== 'pending' || stageState === 'activated') return null;
  if (node.armedWith && stageState !== 'armed') return 'other_release';
  if (isEndedRollout(rolloutStatus)) return 'rollout_ended';
  if (rolloutStatus !== 'running') return rolloutStatus === 'paused' ? 'paused' : 'not_started';
  if (node.isHeld) return 'held';
  return stageState === 'armed' && node.stageError ? 'armed_with_error' : null;
}

/** An armed node swaps only if it gets to the height. */
function troubleBeforeSwap(
  { status, position, isSyncing, isBusy, hasNewFiles }: ForkNodeFacts,
  stage: ForkStage,
  moment: ForkMoment,
  isStuck: boolean,
): ForkProblem | null {
  // A release that keeps crashing is rarely seen running.
  const stuckAs = hasNewFiles && position.down ? 'down' : 'not_swapped';
  if (stage === 'halted') return status === 'pending' && isStuck ? stuckAs : null;
  if (isBusy) return null;
  // At the height, an old binary exits a moment before its agent reports why.
  if (position.down) return isDue(moment) && !isStuck ? null : 'not_running';
  const lag = Math.min(moment.chainHeight ?? 0, moment.fork.height) - (position.height ?? Number.POSITIVE_INFINITY);
  return lag > TOLERATED_LAG && (isStuck || isSyncing) ? 'behind' : null;
}

/** A node with what the rules above say about it. */
export interface JudgedForkNode extends ForkNodeFacts {
  readonly stage: ForkStage;
  readonly problem: ForkProblem | null;
}

/** Follows the node's name; null if it has no problem. */
export function problemText({ problem, stageError }: JudgedForkNode): string | null {
  return problem === 'armed_with_error' ? `is armed, but ${stageError}` : problem && FORK_PROBLEMS[problem];
}

const NAMED_NODES = 3;

/** The nodes' problems as one sentence; empty if there is none. Of many, each problem is named with its first node. */
export function problemsText(nodes: readonly JudgedForkNode[]): string {
  const troubled = nodes.flatMap((node) =>
    node.problem === null ? [] : { name: node.name, problem: problemText(node) },
  );
  if (troubled.length === 0) return '';
  const groups =
    troubled.length <= NAMED_NODES
      ? troubled.map((one) => ({ ...one, count: 1 }))
      : [...new Set(troubled.map(({ problem }) => problem))].slice(0, NAMED_NODES).map((problem) => {
          const alike = troubled.filter((one) => one.problem === problem);
          return { name: alike[0]?.name, problem, count: alike.length };
        });
  const texts = groups.map(({ name, problem, count }) => {
    return `${name}${count > 1 ? ` (like ${count - 1} more)` : ''} ${problem}`;
  });
  const rest = groups.reduce((left, { count }) => left - count, troubled.length);
  return `${[...texts, ...(rest > 0 ? [`and ${rest} more`] : [])].join('; ')}.`;
}
