import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isSameHeight } from '@hoodcloud/domain/fork/fork-position';
import type { ForkReadiness } from '@hoodcloud/domain/fork/ready-condition';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { isSamePlan } from '@hoodcloud/domain/upcoming/claims';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadFork } from '../rollouts/read/fork-nodes.ts';
import { planNameOf } from '../rollouts/release/release-spec.ts';
import { type ChainLimits, loadChain } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';

export interface LiveUpgrade {
  readonly view: UpcomingUpgradeView;
  /** The nodes whose `ForkReady` condition is not true. Empty while the upgrade has no rollout. */
  readonly unready: readonly (ForkReadiness & { readonly id: string })[];
  /** When its rollout was created or started, in epoch milliseconds; 0 if it has none. */
  readonly startedAt: number;
}

/** An entry with its nodes' conditions. They are not stored, so a node that comes and goes does not revise the entry. */
export async function loadLiveUpgrade(db: Db, chains: ChainLimits, view: UpcomingUpgradeView): Promise<LiveUpgrade> {
  const rollout = await decidingRollout(db, view);
  if (rollout === undefined) return { view, unready: [], startedAt: 0 };
  const startedAt = (rollout.started_at ?? rollout.created_at).getTime();
  const now = new Date();
  const chain = await loadChain(db, view.chain_profile_id, chains, now);
  const { nodes, phase, verdict, isFork } = await loadFork(db, chains, rollout, { chain, fleet: new Map() }, now);
  const isAtHeight = isFork || (view.fork_release !== undefined && view.height !== null);
  const unready = nodes.flatMap(({ id, status, online, readiness }) => {
    // Without a fork no node has to reach a height, so only the staging of the rollout's own nodes counts.
    const counts = isAtHeight || (rollout.stage && status === 'pending' && (readiness.halts || !online));
    return counts && readiness.condition.status !== 'true' ? { id, ...readiness } : [];
  });
  if (!isAtHeight) return { view, unready, startedAt };
  // An ended rollout says nothing about the nodes that have joined since.
  const isActive = view.rollouts.some(({ id, status }) => id === rollout.id && !isEndedRollout(status));
  if (unready.length === 0) return { view: { ...view, prepared: isActive && nodes.length > 0 }, unready, startedAt };
  const soundsReady = isActive && phase === 'before' && (!rollout.stage || view.nodes.staged === view.nodes.total);
  const but = soundsReady ? `, but only ${nodes.length - unready.length} of ${nodes.length} ready` : '';
  const problems = [{ code: 'nodes_not_ready', message: verdict.sentence, stops: false }, ...view.problems];
  return { view: { ...view, prepared: false, readiness: view.readiness + but, problems }, unready, startedAt };
}

/** An entry as the API shows it. */
export async function withLiveReadiness(
  db: Db,
  chains: ChainLimits,
  upgrade: UpcomingUpgradeView,
): Promise<UpcomingUpgradeView> {
  return (await loadLiveUpgrade(db, chains, upgrade)).view;
}

/** The newest rollout that would carry out the upgrade, or else the last one that should have. */
async function decidingRollout(db: Db, upgrade: UpcomingUpgradeView): Promise<RolloutRow | undefined> {
  const { rollouts, height, plan, state } = upgrade;
  if (rollouts.length === 0 || isClosed(state) || (height ?? upgrade.due_at) === null) return undefined;
  const rows = await db
    .selectFrom('rollouts')
    .selectAll()
    .where('id', '=', sql<string>`any(${rollouts.map(({ id }) => id)}::uuid[])`)
    // A rollout that the control plane canceled itself was not needed any more, so its nodes have lost nothing.
    .where(sql<boolean>`(status = 'canceled' and (targets_resolved_at is null or status_reason = 'fork_handed_over'
      or status_reason_params ->> 'actor' like 'system:%')) is not true`)
    .orderBy('created_at')
    .execute();
  const fitting = rows.filter((row) => {
    if (height === null) return row.stage && !isEndedRollout(row.status);
    const isThatPlan = plan === null || isSamePlan(planNameOf(row) ?? plan, plan);
    return isThatPlan && row.start_at_height !== null && isSameHeight(height, row.start_at_height);
  });
  return fitting.findLast(({ status }) => !isEndedRollout(status)) ?? fitting.at(-1);
}
