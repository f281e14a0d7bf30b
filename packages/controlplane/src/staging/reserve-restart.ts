import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { type RestartTurn, restartTurn, type WantedRestart } from '@hoodcloud/domain/rollout/gates/halt-restarts';
import type { DecisionContext } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import type { Db } from '../db/database.ts';
import { restartBaseline } from '../health/restart-checks.ts';
import { lockLimits } from '../rollouts/attempt/reserve-start.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { beginRestart, endRestart, loadOpenRestarts } from '../rollouts/store/halt-restarts.ts';
import { nameNodesIn } from '../rollouts/store/name-nodes.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import { noteStageWait } from '../rollouts/store/staging-state.ts';
import { loadArmingGates } from './arming-gates.ts';
import type { StagedNode } from './hand-over-node.ts';

export interface DueRestart {
  readonly node: StagedNode;
  readonly goal: WantedRestart['goal'];
}

/** Whether the command may restart the node. One whose arming was cut short may have the height all the same. */
export function mayRestart({ was_armed, restarted_for }: StagedNode, goal: DueRestart['goal']): boolean {
  return goal === 'armed' ? !was_armed || restarted_for === 'unstaged' : was_armed || restarted_for !== null;
}

/**
 * Picks the node that restarts for its halt height now, and notes on the others why they wait. Its gates are asked again
 * under the locks of its limits, and it counts against them once the caller commits.
 */
export async function reserveRestart(
  tx: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  due: readonly DueRestart[],
  context: DecisionContext,
): Promise<(DueRestart & Pick<RestartTurn, 'isNear'>) | null> {
  const turn = await turnOf(tx, due, context);
  await noteWaits(tx, due, turn);
  const chosen = due.find(({ node }) => node.node_id === turn.next?.row.nodeId);
  if (chosen === undefined) return null;
  const { id, node_id: nodeId } = chosen.node;
  if ((await lockLimits(tx, chains, [nodeId])) === 'changed') return null;
  const fresh = await loadArmingGates(tx, chains, rollout, new Date(context.now));
  if (fresh === null || (await turnOf(tx, due, fresh.context)).next?.row.nodeId !== nodeId) return null;
  const baseline = await restartBaseline(tx, nodeId, rollout.binary_name, context.snapshot.chain.maxBlockIntervalMs);
  await beginRestart(tx, id, chosen.goal, baseline);
  if (chosen.node.stage_state !== 'not_ready') await noteStageWait(tx, id, null, false);
  return { ...chosen, isNear: turn.isNear };
}

async function turnOf(tx: Db, due: readonly DueRestart[], context: DecisionContext): Promise<RestartTurn> {
  const { snapshot, now } = context;
  const rows = new Map(snapshot.nodes.map((row) => [row.nodeId, row]));
  const wanted = due.flatMap(({ node, goal }) => {
    const row = rows.get(node.node_id);
    return row ? [{ row, goal }] : [];
  });
  const open = await loadOpenRestarts(tx, snapshot.chain.chainProfileId, new Date(now));
  const turn = restartTurn(wanted, open, context);
  for (const { rowId, nodeId, status } of open) if (turn.overdue.includes(nodeId)) await endRestart(tx, rowId, status);
  return turn;
}

const WAITS: Readonly<Record<DueRestart['goal'], string>> = {
  armed: 'its restart for the halt height waits',
  unstaged: 'its halt height is still set, and the restart that clears it waits',
};

/** For an offline node of a fork that was called off. */
export async function noteHeightKept(tx: Db, { id, stage_state, stage_error }: StagedNode): Promise<void> {
  const why = 'its halt height is still set, so it halts there unless its agent is back first';
  if (stage_error !== why && stage_state !== 'not_ready') await noteStageWait(tx, id, why, false);
}

async function noteWaits(tx: Db, due: readonly DueRestart[], { waiting }: RestartTurn): Promise<void> {
  const named = await nameNodesIn(tx, [...waiting.values()]);
  const reasons = new Map([...waiting.keys()].map((nodeId, index) => [nodeId, named[index]]));
  for (const { node, goal } of due) {
    const reason = reasons.get(node.node_id);
    const why = reason && `${WAITS[goal]}: ${messageOf(reason)}`;
    // A staging error says more, and the row keeps it.
    if (why && why !== node.stage_error && node.stage_state !== 'not_ready')
      await noteStageWait(tx, node.id, why, reason.code === 'restart_unhealthy');
  }
}
