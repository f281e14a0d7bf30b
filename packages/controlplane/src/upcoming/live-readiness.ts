import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../db/database.ts';
import { findForkProgress } from '../rollouts/read/fork-progress.ts';
import { type ChainLimits, DECISION, loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';

/**
 * A stored entry knows what is staged, but not that a node has since gone offline, stopped or been disarmed. An entry
 * with a rollout for a fork is therefore checked by the rule of the fork's own page.
 */
export async function withLiveReadiness(
  db: Db,
  chains: ChainLimits,
  upgrade: UpcomingUpgradeView,
): Promise<UpcomingUpgradeView> {
  const fork = await unreadyFork(db, chains, upgrade);
  if (fork === null) return upgrade;
  const { ready, total } = fork.readiness;
  return {
    ...upgrade,
    prepared: false,
    readiness: upgrade.prepared ? `${upgrade.readiness}, but only ${ready} of ${total} ready` : upgrade.readiness,
    problems: [{ code: 'nodes_not_ready', message: fork.verdict.sentence, stops: false }, ...upgrade.problems],
  };
}

/** Where the fork of an entry stands; null if every node is ready, or if no rollout is waiting for it. */
export async function unreadyFork(
  db: Db,
  chains: ChainLimits,
  upgrade: UpcomingUpgradeView,
): Promise<ForkProgress | null> {
  const newest = upgrade.rollouts.findLast(({ status }) => !isEndedRollout(status));
  if (upgrade.height === null || upgrade.state === 'running' || !newest) return null;
  const now = new Date();
  const rollout = await db.selectFrom('rollouts').selectAll().where('id', '=', newest.id).executeTakeFirst();
  const snapshot = await loadRolloutSnapshot(db, newest.id, chains, now, DECISION);
  const fork = rollout && snapshot && (await findForkProgress(db, chains, rollout, snapshot, now));
  return fork && !fork.readiness.all_ready ? fork : null;
}
