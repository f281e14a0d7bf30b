import type { StageState } from '../../fork/staging.ts';
import { selectStarts } from '../gates/start-gates.ts';
import { decisionContext } from '../snapshot/decision-context.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import { isOffered } from '../snapshot/rollout-rows.ts';
import type { RolloutFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { STRATEGIES } from '../strategy/strategies.ts';

/** A node in another state still has to download, and the waves keep those downloads apart. */
const READY: readonly (StageState | null | undefined)[] = ['staged', 'armed', 'activated'];

/** Whether the rollout commands its staged nodes itself, all together, instead of offering them in waves. */
export function startsTogether({ stage, strategy, direction, leaderId }: RolloutFacts): boolean {
  return stage === true && STRATEGIES[strategy].inOneBatch && direction === 'upgrade' && !leaderId;
}

/**
 * Extends a decision that starts first attempts to every staged node of their batch that the gates let through. The
 * decision's other nodes keep their slots. Nothing starts if the decision starts no first attempt, so a pause, a cancel
 * and a failure limit apply as they do to a wave.
 * @param decision what `decideNext` returns for this snapshot and time
 * @param most the largest number of nodes to select
 * @returns node ids
 */
export function selectStagedStarts(
  snapshot: RolloutSnapshot,
  decision: RolloutDecision,
  now: number,
  most: number,
): string[] {
  if (decision.kind !== 'run' || !startsTogether(snapshot.rollout)) return [];
  const decided = new Set(decision.nodes.map(({ nodeId }) => nodeId));
  const pending = snapshot.nodes.filter((row) => row.status === 'pending' && !isOffered(row, now));
  const batch = pending.find(({ nodeId }) => decided.has(nodeId))?.batchIndex;
  const staged = pending.filter((row) => row.batchIndex === batch && READY.includes(row.stageState));
  const stagedIds = new Set(staged.map(({ nodeId }) => nodeId));
  const others = decision.nodes.filter(({ nodeId }) => !stagedIds.has(nodeId));
  const candidates = staged.map((row) => ({ row, purpose: 'first' as const }));
  const { chosen } = selectStarts(candidates, decisionContext(snapshot, now), others, others.length + most);
  return chosen.map(({ nodeId }) => nodeId);
}
