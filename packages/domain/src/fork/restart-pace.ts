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
