import { hasHalted } from '@hoodcloud/domain/fork/fork-position';
import { isKeptArmed } from '@hoodcloud/domain/fork/staging';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { planNameOf } from '../rollouts/release/release-spec.ts';
import { loadUncrossedForks } from '../rollouts/snapshot/load-uncrossed-forks.ts';
import { requestAttempt } from '../rollouts/store/node-rows.ts';
import { restateSkipped, skipNodes } from '../rollouts/store/rollout-node-transition.ts';
import { lockRollout, lockRolloutNodes, type RolloutNodeRow } from '../rollouts/store/rollout-row.ts';
import { writeStageResult } from '../rollouts/store/staging-state.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';
import { HANDOVER_ACTOR as actor } from './end-handovers.ts';

/**
 * Lets a fork's rollout end without the nodes that were down while the chain crossed. Their data needs the old binary
 * up to the height, so they stay armed, and the rollout takes each one up again when it gets there.
 */
export async function followStoppedNodes(db: Database): Promise<void> {
  const { rows } = await sql<{ id: string; chain: string; swapped: string[] }>`
    select r.id, r.chain_profile_id as chain,
           coalesce(array_agg(rn.node_id::text) filter (where rn.status = 'skipped' and rn.stage_state = 'activated'), '{}') as swapped
      from rollouts r
      join chain_heights h on h.chain_profile_id = r.chain_profile_id and h.best_height > r.start_at_height + 1
      join rollout_nodes rn on rn.rollout_id = r.id
     where r.activation <> 'rollout' and r.direction = 'upgrade' and r.leader_id is null
       and (r.status = 'running' or r.status = 'completed' and r.succeeded_nodes < r.total_nodes)
       and (rn.status = 'pending' or rn.status = 'skipped' and rn.status_reason in ('stopped_before_fork', 'retry_by_operator'))
     group by r.id`.execute(db);
  for (const { id, chain, swapped } of rows) {
    // Nobody has stopped a node that only seems to be down, so the rollout waits for it.
    const behind = (await loadUncrossedForks(db, chain)).filter((one) => one.rollout.id === id && !one.onlySeemsDown);
    const positions = new Map(behind.map(({ nodeId, position }) => [nodeId, position]));
    if (positions.size + swapped.length === 0) continue;
    await db.transaction().execute(async (tx) => {
      const rollout = await lockRollout(tx, id);
      if (rollout.direction !== 'upgrade') return;
      const fork = { height: rollout.start_at_height, plan: planNameOf(rollout) };
      for (const row of await lockRolloutNodes(tx, id, [...positions.keys(), ...swapped])) {
        const position = positions.get(row.node_id);
        const hasArrived = row.stage_state === 'activated' || (position && hasHalted(position, fork, null));
        if (await (hasArrived ? takeUp(tx, row) : keepArmed(tx, row))) await wakeRollout(tx, id);
      }
    });
  }
}

/** Requests the attempt that collects the node's swap, or performs it. @returns whether the row changed */
async function takeUp(tx: Db, row: RolloutNodeRow): Promise<boolean> {
  if (row.status !== 'skipped' || row.status_reason !== 'stopped_before_fork') return false;
  await requestAttempt(tx, row, 'upgrade');
  const why = reason('retry_by_operator', { actor, attempt: row.attempt_count + 1 });
  await restateSkipped(tx, { rolloutId: row.rollout_id, nodeId: row.node_id }, why, actor);
  return true;
}

/** Also for the retry of a node that was skipped for another reason. @returns whether the row changed */
async function keepArmed(tx: Db, row: RolloutNodeRow): Promise<boolean> {
  const { rollout_id: rolloutId, node_id: nodeId, status, status_reason: statusReason, stage_goal: stageGoal } = row;
  const why = reason('stopped_before_fork');
  if (status === 'pending') await skipNodes(tx, rolloutId, new Map([[nodeId, why]]));
  else if (status === 'skipped' && statusReason === 'retry_by_operator' && !isKeptArmed({ statusReason, stageGoal }))
    await restateSkipped(tx, { rolloutId, nodeId }, why, actor);
  else return false;
  // Of the skipped nodes, only those with a goal are sent staging commands.
  if (stageGoal === null || stageGoal === 'unstaged')
    await writeStageResult(tx, row.id, { goal: 'staged', state: 'staging', error: null });
  return true;
}
