import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import { isEndedRollout, ROLLOUT_DIRECTIONS } from '@hoodcloud/domain/state/rollout-status';
import type { Database, Db } from '../../db/database.ts';
import { retryableOnly } from '../../temporal/activity-errors.ts';
import type { RolloutActivities } from '../../workflows/activity-types.ts';
import { claimantOf, makeWay } from '../claim/claim-chain.ts';
import { loadControls } from '../snapshot/load-rollout-snapshot.ts';
import { requestRollbacks } from '../store/request-rollbacks.ts';
import { lockRollout, type RolloutRow } from '../store/rollout-row.ts';
import { transitionRollout } from '../store/rollout-transition.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { resolveTargets } from '../targets/resolve-targets.ts';
import { finalizeRollout } from './finalize-rollout.ts';
import { actorOf, updateRolloutProgress } from './rollout-progress.ts';

/** Activities of `RolloutWorkflow`; each is one call of the service that does it. */
export function rolloutActivities(db: Database, sources: TargetSources): RolloutActivities {
  return retryableOnly({
    ResolveRolloutTargets: ({ rolloutId }) => resolveTargets(db, sources, rolloutId),
    UpdateRolloutProgress: ({ rolloutId, controlsByHand }) =>
      updateRolloutProgress(db, sources, rolloutId, controlsByHand),
    BeginRollback: ({ rolloutId, reason }) => beginRollback(db, rolloutId, reason),
    FinalizeRollout: async ({ rolloutId, status, reason }) => ({
      final: await finalizeRollout(db, rolloutId, status, reason),
    }),
  });
}

/**
 * Starts a rollback: sets status `running` and direction `rollback`, and requests an attempt for every node that
 * succeeded and that no newer rollout has changed since. Idempotent.
 */
export async function beginRollback(db: Database, rolloutId: string, reason: Reason): Promise<void> {
  await db.transaction().execute(async (tx) => {
    const rollout = await lockRollout(tx, rolloutId);
    if (rollout.direction === 'rollback' && !isEndedRollout(rollout.status)) return;
    // The last control wins: a cancel may have come since the rollback was decided.
    if (effectiveControls(await loadControls(tx, rolloutId)).rollback === null) return;
    // A patch is rolled back on the terms on which it was rolled out.
    if (isEndedRollout(rollout.status) && rollout.group_id === null && rollout.start_at_height === null) {
      await makeWay(tx, rollout.chain_profile_id, claimantOf(rollout));
    }
    await turnRound(tx, rollout, reason);
    await requestRollbacks(tx, rollout, ROLLOUT_DIRECTIONS);
  });
}

/** Spec "Full Rollout Rollback": the rollout is paused first, then runs in the rollback direction. */
async function turnRound(db: Db, rollout: RolloutRow, reason: Reason): Promise<void> {
  const change = { rolloutId: rollout.id, reason, actor: actorOf(reason) };
  let from = rollout.status;
  if (from === 'running') {
    await transitionRollout(db, { ...change, from, to: 'paused' });
    from = 'paused';
  }
  await transitionRollout(db, { ...change, from, to: 'running', direction: 'rollback' });
}
