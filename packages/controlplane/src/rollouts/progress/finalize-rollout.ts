import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { ROLLOUT_TRANSITIONS, type RolloutStatus } from '@hoodcloud/domain/state/rollout-status';
import { canTransition } from '@hoodcloud/domain/state/transition';
import type { Database, Db } from '../../db/database.ts';
import { loadControls } from '../snapshot/load-rollout-snapshot.ts';
import { settleFollowers } from '../store/follower-rows.ts';
import { recountRollout } from '../store/recount-rollout.ts';
import { restateSkipped, skipNodes } from '../store/rollout-node-transition.ts';
import { isFollower, lockRollout, type RolloutNodeRow } from '../store/rollout-row.ts';
import { transitionRollout } from '../store/rollout-transition.ts';
import { actorOf, reasonToRun } from './rollout-progress.ts';

/**
 * Spec `FinalizeRollout`: skips the nodes that never started, so that every node of a finished rollout is terminal,
 * then writes the terminal status with the same reason. Idempotent.
 * @returns false when the rollout has changed and this transition is no longer legal; the workflow then re-evaluates
 */
export async function finalizeRollout(
  db: Database,
  rolloutId: string,
  status: RolloutStatus,
  reason: Reason,
): Promise<boolean> {
  return db.transaction().execute(async (tx) => {
    const rollout = await lockRollout(tx, rolloutId);
    if (rollout.status === status) return true;
    if (isFollower(rollout)) return false;
    const retried = await nodeIdsWhere(tx, rolloutId, { status: 'skipped', status_reason: 'retry_by_operator' });
    // A retry requested since the last evaluation keeps the rollout open.
    if (status === 'completed' && retried.length > 0) return false;
    let from = rollout.status;
    // The pause was lifted with nothing left to do: record the resume first, then the terminal status.
    if (from === 'paused' && !canTransition(ROLLOUT_TRANSITIONS, from, status)) {
      const resumed = reasonToRun(rollout, { controls: await loadControls(tx, rolloutId) });
      await transitionRollout(tx, { rolloutId, from, to: 'running', reason: resumed, actor: actorOf(resumed) });
      from = 'running';
    }
    if (!canTransition(ROLLOUT_TRANSITIONS, from, status)) return false;
    const ofNodes = withoutSummary(reason);
    const pending = await nodeIdsWhere(tx, rolloutId, { status: 'pending' });
    await skipNodes(tx, rolloutId, new Map(pending.map((nodeId) => [nodeId, ofNodes])), actorOf(ofNodes));
    for (const nodeId of retried) await restateSkipped(tx, { rolloutId, nodeId }, ofNodes, actorOf(reason));
    await recountRollout(tx, rollout);
    await settleFollowers(tx, rollout);
    return transitionRollout(tx, { rolloutId, from, to: status, reason, actor: actorOf(reason) });
  });
}

/** Removes the summary of other nodes, which does not belong in the reason of a single node. */
function withoutSummary({ code, params: { detail: _, ...params } }: Reason): Reason {
  return { code, params };
}

async function nodeIdsWhere(db: Db, rolloutId: string, columns: Partial<RolloutNodeRow>): Promise<string[]> {
  const nodes = db.selectFrom('rollout_nodes').select('node_id').where('rollout_id', '=', rolloutId);
  return (await nodes.where((eb) => eb.and(columns)).execute()).map(({ node_id }) => node_id);
}
