import type { StageState } from './staging.ts';

/** A node that a canceled fork had staged, and whose own attempt never began. */
export interface CanceledNode {
  readonly stageState: StageState | null;
  readonly online: boolean;
  /** It has not answered a command that arms or disarms it. */
  readonly hasUnansweredStage: boolean;
  /** Its agent was told to set the fork's halt height. */
  readonly gotHaltHeight: boolean;
  readonly hasHalted: boolean;
  readonly isPastHeight: boolean;
  /** It reported a swap after the cancel, and still has that release. */
  readonly swappedLate: boolean;
  /** A later rollout takes it through the same fork. */
  readonly isTakenOver: boolean;
}

/** What a cancel can leave behind. Each text follows the names of the nodes, and comes before the height. */
export const LEFTOVERS = {
  swapped: 'swapped to it afterwards, at',
  halted: 'halted and will stay at',
  armed: 'may still be swapped at',
  halt_height: 'may still halt at',
} as const;
export type Leftover = keyof typeof LEFTOVERS;

/** What the fork may still do to the node, or has done since the cancel. */
export function leftoversOf(node: CanceledNode): Leftover[] {
  const { stageState, gotHaltHeight, isTakenOver } = node;
  if (stageState === 'activated') return node.swappedLate && !isTakenOver ? ['swapped'] : [];
  if (node.isPastHeight) return [];
  // An agent leaves the height on a node that has halted, because the fork may take place after all.
  if (stageState === 'unstaged') return gotHaltHeight && node.hasHalted && !isTakenOver ? ['halted'] : [];
  const mayBeArmed = stageState === 'armed' || node.hasUnansweredStage;
  return [...(mayBeArmed ? (['armed'] as const) : []), ...(gotHaltHeight ? (['halt_height'] as const) : [])];
}

/**
 * Whether the leftovers stay until a person acts. A reachable agent gets its turn before the height.
 * @param isRecovering agents are still reconnecting after an outage of the control plane. That excuses only a halt height,
 *   which may wait days for its restart, whereas a disarming is answered at once
 */
export function needsPerson(node: CanceledNode, isRecovering: boolean): boolean {
  const { stageState, online } = node;
  if (stageState === 'not_ready' || stageState === 'unstaged' || stageState === 'activated') return true;
  return !online && (!isRecovering || leftoversOf(node).includes('armed'));
}
