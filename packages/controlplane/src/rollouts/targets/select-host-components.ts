import { needsNoChange } from '@hoodcloud/domain/node/eligibility';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { type Db, databaseNow } from '../../db/database.ts';
import { writeHostRollouts } from '../store/follower-rows.ts';
import { skipNodes } from '../store/rollout-node-transition.ts';
import { followersOf, isLeader, lockRolloutNodes, noteTargetsResolved, type RolloutRow } from '../store/rollout-row.ts';
import { insertRows, refreshPreviousVersions } from '../store/target-rows.ts';
import { evaluateTargets, type TargetSources } from './evaluate-targets.ts';

/**
 * Decides which components change on these hosts of a leader, and gives its followers rows in the same batches. It runs
 * when the targets are resolved, and again before each upgrade of a host. Other rollouts are left alone.
 */
export async function selectHostComponents(
  tx: Db,
  sources: TargetSources,
  leader: RolloutRow,
  nodeIds: readonly string[],
): Promise<void> {
  if (!isLeader(leader)) return;
  const now = await databaseNow(tx);
  const hosts = await lockRolloutNodes(tx, leader.id, nodeIds);
  const untouched = hosts.filter((host) => host.attempt_count === 0).map(({ node_id }) => node_id);
  const changing = new Map(hosts.map(({ node_id }): [string, string[]] => [node_id, []]));
  for (const rollout of [leader, ...(await followersOf(tx, leader))]) {
    const evaluated = await evaluateTargets(tx, sources, { ...rollout, followers: [] }, nodeIds, now);
    const unchanged = new Map<string, Reason>();
    for (const { node_id, attempt_count, host_rollout_ids } of hosts) {
      const own = evaluated.get(node_id);
      // A failed attempt may have left the target running without a passed check.
      const isRetried = attempt_count > 0 && host_rollout_ids?.includes(rollout.id);
      if (own?.kind === 'skipped' && needsNoChange(own) && !isRetried) unchanged.set(node_id, own.reason);
      else changing.get(node_id)?.push(rollout.id);
    }
    if (rollout === leader) continue;
    await insertRows(tx, rollout, nodeIds, new Map(hosts.map((host) => [host.node_id, host.batch_index])));
    await refreshPreviousVersions(tx, rollout, untouched, rollout.target_binary_checksum);
    await skipNodes(tx, rollout.id, unchanged);
    if (rollout.targets_resolved_at === null) await noteTargetsResolved(tx, rollout.id, nodeIds.length, new Date(now));
  }
  await writeHostRollouts(tx, leader.id, changing);
}
