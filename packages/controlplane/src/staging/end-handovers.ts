import { mustGiveBack } from '@hoodcloud/domain/fork/chain-claim';
import { hasReplaced, hasSwappedWell } from '@hoodcloud/domain/fork/handover';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import { ACTIVE_ROLLOUT_STATUSES, isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Database, Db } from '../db/database.ts';
import { loadPace } from '../rollouts/claim/claim-chain.ts';
import { requestForGroup } from '../rollouts/control/request-control.ts';
import { loadOtherRows } from '../rollouts/snapshot/load-other-rows.ts';
import { loadControls } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { skipNodes } from '../rollouts/store/rollout-node-transition.ts';
import { lockRollout, type RolloutRow } from '../rollouts/store/rollout-row.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';

export const HANDOVER_ACTOR = 'system:fork';

/**
 * On the chains where a rollout has yielded, cancels the rollouts that are in its way or have been replaced. The end of
 * a chain's owner gives the chain to the newest rollout that has yielded it.
 */
export async function endHandovers(db: Database, sources: TargetSources): Promise<void> {
  const active = db.selectFrom('rollouts').where('status', 'in', ACTIVE_ROLLOUT_STATUSES);
  const rollouts = await active
    .selectAll()
    .where('chain_profile_id', 'in', active.select('chain_profile_id').where('yielded', '=', true))
    .orderBy('created_at')
    .execute();
  for (const { id, chain_profile_id: chain } of rollouts) {
    const others = rollouts.filter((other) => other.chain_profile_id === chain && other.id !== id);
    await db.transaction().execute(async (tx) => {
      const rollout = await lockRollout(tx, id);
      if (isEndedRollout(rollout.status) || effectiveControls(await loadControls(tx, id)).cancel) return;
      const isPatch = rollout.activation === 'rollout';
      const why = await (isPatch ? whyPatchEnds(tx, rollout, others) : whyReleaseEnds(tx, rollout, others));
      if (why === null) return;
      await requestForGroup(tx, sources, { rolloutId: id, kind: 'cancel', actor: HANDOVER_ACTOR, reason: why });
    });
  }
}

async function whyPatchEnds(tx: Db, patch: RolloutRow, forks: readonly RolloutRow[]): Promise<string | null> {
  const pace = await loadPace(tx, patch.chain_profile_id);
  const near = forks.find(({ start_at_height: height }) => {
    return height !== null && mustGiveBack(height, patch.health_wait_ms, pace);
  });
  return near ? `the fork at height ${near.start_at_height} is near, and rollout ${near.id} needs the chain` : null;
}

async function whyReleaseEnds(tx: Db, rollout: RolloutRow, others: readonly RolloutRow[]): Promise<string | null> {
  const rows = await tx
    .selectFrom('rollout_nodes')
    .select(['node_id', 'status', 'attempt_count', 'stage_state'])
    .where('rollout_id', '=', rollout.id)
    .execute();
  if (rows.some(({ attempt_count, stage_state }) => attempt_count > 0 || stage_state === 'activated')) return null;
  const pending = rows.filter(({ status }) => status === 'pending').map(({ node_id }) => node_id);
  const otherRows = await loadOtherRows(tx, rollout);
  const later = others.findLast(
    (one) =>
      one.activation !== 'rollout' && one.binary_name === rollout.binary_name && one.created_at > rollout.created_at,
  );
  const isResolved = rollout.status === 'pending' || rollout.targets_resolved_at !== null;
  if (later && isResolved && pending.every((nodeId) => otherRows.get(nodeId)?.some(hasReplaced))) {
    const replaced = reason('release_replaced', { version: later.target_version, rollout: later.id });
    await skipNodes(tx, rollout.id, new Map(pending.map((nodeId) => [nodeId, replaced])));
    return `it is replaced by ${later.target_version} of rollout ${later.id}`;
  }
  // The earlier rollout needs the chain to check the nodes that have swapped. A staging that is under way may still win.
  const crossed = [...otherRows.values()].flat().find(hasSwappedWell);
  const mayCross = rows.some(({ stage_state }) => stage_state === 'armed' || stage_state === 'staging');
  if (crossed === undefined || mayCross) return null;
  return `its release was not armed at the height, so the nodes cross with ${crossed.version} of rollout ${crossed.rolloutId}`;
}
