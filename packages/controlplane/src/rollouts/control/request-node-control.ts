import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { type Db, databaseNow } from '../../db/database.ts';
import { startNodeUpgrade } from '../../temporal/temporal-outbox.ts';
import { suspendAttempt } from '../attempt/suspend-attempt.ts';
import { nameNodesIn } from '../store/name-nodes.ts';
import { deleteNodeRows, requestAttempt, withdrawAttempt } from '../store/node-rows.ts';
import { recountRollout } from '../store/recount-rollout.ts';
import { ControlRefusedError } from '../store/rollout-errors.ts';
import { restateSkipped, skipNodes } from '../store/rollout-node-transition.ts';
import { lockRolloutNode, type RolloutNodeRow, type RolloutRow } from '../store/rollout-row.ts';
import { insertRows } from '../store/target-rows.ts';
import { evaluateTargets, type TargetSources } from '../targets/evaluate-targets.ts';

async function lockRow(tx: Db, rollout: RolloutRow, nodeId: string): Promise<RolloutNodeRow> {
  const row = await lockRolloutNode(tx, { rolloutId: rollout.id, nodeId });
  if (!row) throw new Error(`node ${nodeId} vanished from rollout ${rollout.id}`);
  return row;
}

/**
 * Requests the node's next attempt in the rollout's current direction, even if the rollout has finished.
 * @throws ControlRefusedError for a skipped node that would only be skipped again
 */
export async function requestRetry(
  tx: Db,
  sources: TargetSources,
  rollout: RolloutRow,
  { nodeId, actor }: { readonly nodeId: string; readonly actor: string },
): Promise<void> {
  const row = await lockRow(tx, rollout, nodeId);
  if (row.status === 'skipped' && (await canBeArmed(tx, rollout, row))) {
    await refuseIneligible(tx, sources, rollout, row.node_id);
    // `skipped` is final and only pending nodes are armed, so the node gets a new row.
    await deleteNodeRows(tx, rollout.id, [row.node_id]);
    await insertRows(tx, rollout, [row.node_id], new Map([[row.node_id, 0]]));
    await recountRollout(tx, rollout);
    return;
  }
  const attempt = row.attempt_count + 1;
  await requestAttempt(tx, row, rollout.direction);
  if (row.status !== 'skipped') return startNodeUpgrade(tx, rollout.id, nodeId);
  if (rollout.direction === 'upgrade') await refuseIneligible(tx, sources, rollout, row.node_id);
  // The rollout offers it when its turn comes.
  await restateSkipped(tx, { rolloutId: rollout.id, nodeId }, reason('retry_by_operator', { actor, attempt }), actor);
}

/** Commands reference the row, so a row that has any cannot be replaced. The rollout upgrades that node at its halt. */
async function canBeArmed(tx: Db, rollout: RolloutRow, row: RolloutNodeRow): Promise<boolean> {
  const { activation, direction, status, strategy, group_id } = rollout;
  if (activation === 'rollout' || direction !== 'upgrade' || isEndedRollout(status)) return false;
  if (strategy !== 'all_at_once' || group_id !== null) return false;
  const commands = tx.selectFrom('agent_commands').select('id').where('rollout_node_id', '=', row.id);
  return (await commands.executeTakeFirst()) === undefined;
}

/** An offline agent may be back by the node's turn, so that is left to the pre-check. */
async function refuseIneligible(tx: Db, sources: TargetSources, rollout: RolloutRow, nodeId: string): Promise<void> {
  const evaluated = (await evaluateTargets(tx, sources, rollout, [nodeId], await databaseNow(tx))).get(nodeId);
  if (evaluated?.kind !== 'skipped' || evaluated.reason.code === 'agent_offline') return;
  const [why = evaluated.reason] = await nameNodesIn(tx, [evaluated.reason]);
  const message = `The node would be skipped again. ${messageOf(why)}`;
  throw new ControlRefusedError('retry', { code: 'node_not_retryable', message });
}

/**
 * Skips a node that is pending or whose agent is offline, or withdraws an attempt that has not started.
 * @throws ControlRefusedError when the attempt has advanced since the control was validated
 */
export async function skipNode(tx: Db, rollout: RolloutRow, nodeId: string, why: Reason, actor: string): Promise<void> {
  const row = await lockRow(tx, rollout, nodeId);
  const node = { rolloutId: rollout.id, nodeId: row.node_id };
  if (row.status === 'pending') return skipNodes(tx, rollout.id, new Map([[row.node_id, why]]), actor);
  if (row.status === 'skipped') return restateSkipped(tx, node, why, actor);
  if (isInFlight(row.status)) {
    if (await suspendAttempt(tx, node, why, actor)) return;
    const message =
      'The attempt is between two steps: try again in a moment. If this persists, check that a worker is running.';
    throw new ControlRefusedError('skip', { code: 'node_not_pending', message });
  }
  await withdrawAttempt(tx, row);
}
