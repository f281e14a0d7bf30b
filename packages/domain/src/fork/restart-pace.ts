import { type QuorumFacts, staysBelow } from '../policy/quorum-facts.ts';
import { type Reason, reason } from '../reasons/reasons.ts';
import type { StagedRow, StageGoal } from './staging.ts';

type Row = Pick<StagedRow, 'stageGoal' | 'stageState' | 'hasOpenCommand' | 'online'>;

/** Whether a node is being restarted for its halt height. An offline agent does not hold up the others. */
export function isRestarting(row: Row): boolean {
  return row.hasOpenCommand && row.online && row.stageGoal !== null && restarts(row.stageGoal, row);
}

/**
 * The staging command to send in a rollout that sets halt heights. Arming and unstaging restart a node, so only one node
 * at a time gets them, or the chain would halt early. Downloading and disarming do not wait.
 * @param goal the command that is due
 * @param isBusy whether any node of the rollout `isRestarting`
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
  /** The rollout has yielded its chain. */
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
