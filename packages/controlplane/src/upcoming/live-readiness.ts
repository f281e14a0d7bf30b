import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../db/database.ts';
import { findForkProgress } from '../rollouts/read/fork-progress.ts';
import { type ChainLimits, DECISION, loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';

/**
 * A stored entry knows what is staged, but not that a node has since gone offline, stopped or been disarmed. An entry
 * that claims to be prepared for a fork is therefore checked by the rule of the fork's own page.
 */
export async function withLiveReadiness(
  db: Db,
  chains: ChainLimits,
  upgrade: UpcomingUpgradeView,
): Promise<UpcomingUpgradeView> {
  const newest = upgrade.rollouts.findLast(({ status }) => !isEndedRollout(status));
  if (!upgrade.prepared || upgrade.height === null || upgrade.state === 'running' || !newest) return upgrade;
  const now = new Date();
  const rollout = await db.selectFrom('rollouts').selectAll().where('id', '=', newest.id).executeTakeFirst();
  const snapshot = await loadRolloutSnapshot(db, newest.id, chains, now, DECISION);
  const fork = rollout && snapshot && (await findForkProgress(db, rollout, snapshot, now));
  if (!fork || fork.readiness.all_ready) return upgrade;
  const { ready, total } = fork.readiness;
  return { ...upgrade, prepared: false, readiness: `${upgrade.readiness}, but only ${ready} of ${total} ready` };
}
