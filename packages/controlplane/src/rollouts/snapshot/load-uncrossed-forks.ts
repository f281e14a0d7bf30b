import { type ForkPosition, isDownBeforeFork } from '@hoodcloud/domain/fork/fork-position';
import { isKeptArmed } from '@hoodcloud/domain/fork/staging';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { DOWN_AS } from '../../nodes/down-as.ts';
import { IS_UNREADABLE, WAS_IN_COMMAND } from '../../nodes/shared-keys.ts';
import { planNameOf } from '../release/release-spec.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { loadForkPositions } from './load-fork-positions.ts';

/** A node that was down while its chain crossed a fork, and still needs the old binary to get there. */
export interface UncrossedFork {
  readonly nodeId: string;
  readonly rollout: RolloutRow;
  readonly position: ForkPosition;
  readonly isStandby: boolean;
  /** Its runtime does not answer, or its agent was restarting it. */
  readonly onlySeemsDown: boolean;
}

/** For all components of a chain, the earliest fork first. */
export async function loadUncrossedForks(db: Db, chain: string): Promise<UncrossedFork[]> {
  const rollouts = await db
    .selectFrom('rollouts as r')
    .innerJoin('chain_heights as h', 'h.chain_profile_id', 'r.chain_profile_id')
    .selectAll('r')
    .where('r.chain_profile_id', '=', chain)
    .where('r.activation', '<>', 'rollout')
    .where('r.direction', '=', 'upgrade')
    .where(sql<boolean>`h.best_height > r.start_at_height + 1`)
    // A rollout that ended without upgrading a node may have been for a fork that never took place.
    .where(sql<boolean>`(r.status in ('running', 'paused') or r.succeeded_nodes < r.total_nodes
                          and (r.status = 'completed' or r.succeeded_nodes > 0))`)
    .orderBy('r.start_at_height')
    .execute();
  const found: UncrossedFork[] = [];
  for (const rollout of rollouts) found.push(...(await loadOfRollout(db, rollout)));
  return found;
}

async function loadOfRollout(db: Db, rollout: RolloutRow): Promise<UncrossedFork[]> {
  const { binary_name: binary, target_version: target } = rollout;
  const fork = { height: rollout.start_at_height ?? 0, plan: planNameOf(rollout) };
  const rows = await db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .innerJoin('node_components as c', (join) => join.onRef('c.node_id', '=', 'n.id').on('c.binary_name', '=', binary))
    .leftJoin('node_config_state as s', (join) => join.onRef('s.node_id', '=', 'n.id').on('s.binary_name', '=', binary))
    .select(['n.id', 'rn.status_reason as statusReason', 'rn.stage_goal as stageGoal', 's.binary_version as version'])
    .select([sql<boolean>`c.crashed or not c.active`.as('hasExited'), DOWN_AS.as('downAs')])
    .select(sql<boolean>`(${IS_UNREADABLE} or ${WAS_IN_COMMAND})`.as('onlySeemsDown'))
    .where('rn.rollout_id', '=', rollout.id)
    .where('rn.status', 'in', ['pending', 'skipped'])
    .where('rn.attempt_count', '=', 0)
    .where('n.removed_at', 'is', null)
    .where(sql<boolean>`coalesce(n.height, 0) <= ${fork.height + 1}`)
    .execute();
  if (rows.length === 0) return [];
  const positions = await loadForkPositions(
    db,
    rollout,
    rows.map(({ id }) => id),
  );
  return rows.flatMap((row) => {
    const { id, version, hasExited, downAs, onlySeemsDown } = row;
    const position = positions.get(id);
    const hasRelease = version === target || (compareVersions(version ?? '', target) ?? -1) >= 0;
    if (position === undefined || (hasExited && hasRelease)) return [];
    const isBehind = isKeptArmed(row) || (hasExited && isDownBeforeFork(position, fork));
    return isBehind ? [{ nodeId: id, rollout, position, isStandby: downAs === 'standby', onlySeemsDown }] : [];
  });
}
