import { type Condition, falseBecause, TRUE, unknownBecause } from '../conditions/condition.ts';
import { reason } from '../reasons/reasons.ts';
import { hasStoodFor } from './fork-position.ts';
import {
  FORK_PROBLEMS,
  type ForkGoal,
  type ForkMoment,
  hasCrossed,
  isBeyondFork,
  isLeftArmed,
  type JudgedForkNode,
  problemText,
  STUCK_AFTER_MS,
  standsBy,
} from './fork-readiness.ts';
import { ARMED_FOR_MS } from './staging.ts';

/** Where a node without a problem stands, and whether that is all that it can do for now. */
const STATES = {
  staging: { isReady: false, text: 'is downloading and verifying the release' },
  unstaged: { isReady: false, text: 'does not have the release yet' },
  busy: { isReady: false, text: 'is being upgraded by another rollout' },
  unarmed: { isReady: false, text: 'has the release but is not armed' },
  disarming: { isReady: false, text: 'is being disarmed' },
  disarmed: { isReady: false, text: 'is no longer armed' },
  expired: { isReady: false, text: 'is no longer armed, because its arming has expired' },
  online: { isReady: true, text: 'is online; the rollout upgrades it at the height' },
  staged: { isReady: true, text: 'has the release; the rollout swaps it at the height' },
  armed: { isReady: true, text: 'is armed and swaps by itself at the height' },
  armed_standby: { isReady: true, text: 'is a stopped standby, and is armed with the release' },
  swapped_standby: { isReady: true, text: 'is a stopped standby and has the new binary' },
  approaching: { isReady: false, text: 'has not halted for the fork yet' },
  swapping: { isReady: false, text: 'has halted and is being swapped' },
  ahead: { isReady: false, text: 'has the new binary, but the chain is not known to be at the fork' },
  starting: { isReady: false, text: 'has the new binary and is starting or migrating' },
  swapped: { isReady: true, text: 'runs the new binary' },
  catching_up: { isReady: false, text: 'runs the new binary and has not passed the fork yet' },
  crossed: { isReady: true, text: 'has crossed the fork' },
  crossed_behind: { isReady: true, text: 'has crossed the fork, but is behind the chain' },
} as const;

/** A node that was down for a restart is at most this far behind while it catches up. */
const RESTART_LAG_MS = 2 * STUCK_AFTER_MS;

/** The fork as a whole, as far as a node's readiness depends on it. */
export interface ForkSituation extends ForkMoment {
  readonly goal: ForkGoal;
  readonly phase: 'before' | 'halted' | 'after';
  readonly blockIntervalMs?: number | null | undefined;
  /** The control plane is or was just unreachable, so silence is not the nodes' fault. */
  readonly isReconnecting?: boolean | undefined;
}

/** A node's `ForkReady` condition, and how much it matters if that is not true. */
export interface ForkReadiness {
  readonly condition: Condition;
  /** Follows the node's name. */
  readonly text: string;
  /** Nothing will swap it, not even to an earlier release for this fork. */
  readonly halts?: boolean;
  /** When it lost its arming or failed its staging for good, in epoch milliseconds. */
  readonly brokeAt?: number;
  /** It is restarting, reconnecting or in its swap, whose health check reports any trouble. */
  readonly isInTransition?: boolean;
}

/** Before the height, a ready node will swap. While the chain is halted, it has swapped. Afterwards, it has crossed. */
export function forkReady(node: JudgedForkNode, situation: ForkSituation): ForkReadiness {
  const { problem, position } = node;
  const state = stateOf(node, situation);
  const text = problem === null ? STATES[state].text : FORK_PROBLEMS[problem];
  if (problem === null && STATES[state].isReady) return { condition: TRUE, text };
  const hasBegun = hasBegunSwap(node, situation);
  const isSet = hasBegun || willBeSwapped(node, situation);
  const halts = !isSet && !node.armedWith && !position.swappedBefore;
  const isBroken = (halts && node.wasArmed) || (!isSet && node.stageErrorPermanent);
  const what = (isSet ? (problemText(node) ?? text) : unarmedText(node, text, situation.now)).replace(/\.$/, '');
  const why = reason('fork_not_ready', { node: node.name, cause: problem ?? state, what });
  const isBeingFixed = position.swappedBefore && (problem === null || problem === 'not_swapped');
  return {
    // An agent that is only cut off still swaps.
    condition: isSet && problem === 'offline' ? unknownBecause(why) : falseBecause(why),
    text,
    halts,
    isInTransition: hasBegun ? problem !== 'swap_failed' : isBeingFixed || (isSet && mayPass(node, situation)),
    ...(isBroken && { brokeAt: node.stageChangedAt ?? 0 }),
  };
}

/** Whether nodes are not ready, but only for a moment. That neither raises an alarm nor ends one. */
export function areInTransition(unready: readonly ForkReadiness[]): boolean {
  return unready.length > 0 && unready.every(({ isInTransition }) => isInTransition);
}

function stateOf(node: JudgedForkNode, { fork, goal, phase, now }: ForkSituation): keyof typeof STATES {
  const { stage } = node;
  if (stage === 'halted') return 'swapping';
  if (stage === 'armed' && hasExpired(node, now)) return 'expired';
  if (standsBy(node, stage) && stage === 'swapped') return 'swapped_standby';
  if (standsBy(node, stage) && (node.stageGoal ?? 'armed') === 'armed') return 'armed_standby';
  if (stage === 'swapped') {
    if (node.position.down || node.reading?.answers === false) return 'starting';
    if (phase !== 'after') return phase === 'halted' ? 'swapped' : 'ahead';
    if (!hasCrossed(node, stage, fork)) return 'catching_up';
    return node.isSyncing ? 'crossed_behind' : 'crossed';
  }
  if (node.isBusy) return 'busy';
  if (stage === 'waiting' && goal !== 'waiting') return node.stageState === 'staging' ? 'staging' : 'unstaged';
  if (stage === 'staged' && goal === 'armed') return node.wasArmed ? 'disarmed' : 'unarmed';
  if (stage === 'armed' && (node.stageGoal ?? 'armed') !== 'armed') return 'disarming';
  if (phase !== 'before') return 'approaching';
  return stage === 'waiting' ? 'online' : stage;
}

function hasExpired({ stageChangedAt = null }: JudgedForkNode, now: number): boolean {
  return stageChangedAt !== null && now - stageChangedAt >= ARMED_FOR_MS;
}

function hasBegunSwap(
  { status, stage, stageState, position }: JudgedForkNode,
  { fork, phase }: ForkSituation,
): boolean {
  if (stageState === 'activated' || (status !== null && status !== 'pending' && status !== 'skipped')) return true;
  return phase !== 'before' && (stage === 'swapped' || isBeyondFork(position.height, fork));
}

/** Whether the node gets this release if it comes to the height. */
function willBeSwapped(node: JudgedForkNode, { goal, now }: ForkSituation): boolean {
  const { status, stageState, rolloutStatus = 'running' } = node;
  if (!isLeftArmed(node) && (status !== 'pending' || rolloutStatus !== 'running')) return false;
  if (goal !== 'armed') return goal === 'waiting' || stageState === 'staged' || stageState === 'armed';
  return stageState === 'armed' && (node.stageGoal ?? 'armed') === 'armed' && !hasExpired(node, now);
}

/** Whether what keeps an armed node from being ready should pass by itself. */
function mayPass(
  { problem, stage, position, isRestarting = false }: JudgedForkNode,
  situation: ForkSituation,
): boolean {
  const { isReconnecting = false, chainHeight, blockIntervalMs, now } = situation;
  if (problem === 'offline') return isReconnecting;
  if (problem === null || problem === 'not_swapped') return stage !== 'swapped';
  if (problem !== 'not_running' && problem !== 'unreadable' && problem !== 'behind') return false;
  const lagMs = ((chainHeight ?? 0) - (position.height ?? 0)) * (blockIntervalMs ?? RESTART_LAG_MS);
  const isBrief = !hasStoodFor(position, STUCK_AFTER_MS, now) && (position.down || lagMs < RESTART_LAG_MS);
  return isBrief || isRestarting || isReconnecting;
}

function unarmedText(node: JudgedForkNode, text: string, now: number): string {
  const { problem, armedWith, stageError, stageGoal, stageState, wasArmed } = node;
  const arming = stageState === 'armed' && !hasExpired(node, now) ? ' and may still be armed' : ' and is not armed';
  const unarmed = problem === 'offline' || problem === 'not_running' || problem === 'unreadable' ? arming : '';
  const stays = problem === 'other_release' ? ` (${armedWith})` : ` and stays armed with ${armedWith}`;
  const isKeptUnarmed = problem === null && wasArmed && stageGoal !== 'armed';
  const why = stageError ?? (isKeptUnarmed ? 'a freeze, a window or a trust rule applies' : null);
  return `${text}${armedWith ? stays : unarmed}${why ? `: ${why}` : ''}`;
}
