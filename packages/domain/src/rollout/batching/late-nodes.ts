import type { ReasonCode } from '../../reasons/reasons.ts';
import type { RolloutDecision } from '../snapshot/rollout-decision.ts';
import type { RolloutFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import type { BatchPlanInput } from './batch-plan.ts';
import { planBatches } from './batch-plan.ts';

const AWAY: readonly ReasonCode[] = ['agent_offline', 'never_joined'];
/** The normal ways to finish. A rollout that failed, was canceled or is rolling back takes no more nodes. */
const ENDS: readonly ReasonCode[] = ['all_nodes_ended', 'no_eligible_targets'];

/** Whether a node that was skipped for this reason may become available later. */
export function mayComeLate(code: string | null | undefined): boolean {
  return AWAY.some((away) => away === code);
}

/**
 * Whether to look for late nodes now. A rollout does so just before it would finish, so that they come after all
 * others. A finished rollout is never reopened.
 */
export function acceptsLateNodes(
  { lateNodes, status, direction }: Pick<RolloutFacts, 'lateNodes' | 'status' | 'direction'>,
  decision: RolloutDecision,
): boolean {
  if (lateNodes !== 'include' || status !== 'running' || direction !== 'upgrade') return false;
  return decision.kind === 'finish' && ENDS.includes(decision.reason.code);
}

/** The current state of a node in the rollout's scope. */
export interface LateCandidate {
  readonly online: boolean;
  /** Null: it appeared after the nodes were selected. `late`: it was already picked up, which happens only once. */
  readonly row: (Pick<RolloutNodeFacts, 'status' | 'statusReason'> & { readonly late: boolean }) | null;
}

/** Whether the node is picked up now. Its eligibility is evaluated just before it starts, as for any node. */
export function isLate({ online, row }: LateCandidate): boolean {
  if (!online) return false;
  if (row === null) return true;
  return row.status === 'skipped' && !row.late && mayComeLate(row.statusReason);
}

/**
 * The batches of late nodes. They follow the last batch and use the rollout's batch size, without named batches or a
 * ramp. If there was no batch because every node was offline, all are planned as at the start, canaries first.
 * @param lastBatch null if the rollout had no batch
 */
export function lateBatches(plan: BatchPlanInput, lastBatch: number | null): Map<string, number> {
  if (lastBatch === null) return planBatches(plan);
  const strategy = plan.strategy === 'all_at_once' ? 'all_at_once' : 'rolling';
  const own = planBatches({ ...plan, strategy, order: null });
  return new Map([...own].map(([nodeId, index]) => [nodeId, lastBatch + 1 + index]));
}
